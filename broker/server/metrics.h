// What /metrics answers: the process' own metrics (base/metrics.h) and values that this broker can be asked
// for.
//
// Threads: add_gauge() before anything runs, text() on the admin port's reactor.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace penstock::server {

class Metrics {
 public:
  struct Sample {
    std::vector<std::pair<std::string, std::string>> labels;  // Their values may be any bytes.
    double value = 0;
  };

  // Values that are asked for when text() is made. Who adds them bounds their number.
  void add_gauges(std::string name, std::string help, std::function<std::vector<Sample>()> read);
  void add_gauge(std::string name, std::string help, std::function<double()> read);

  std::string text() const;

 private:
  struct Gauge {
    std::string name;
    std::string help;
    std::function<std::vector<Sample>()> read;
  };
  std::vector<Gauge> gauges_;
};

}  // namespace penstock::server
