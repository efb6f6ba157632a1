// Images with some topics, all led by broker 1, and expositions as values.
#pragma once

#include <map>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "broker/metadata/image_builder.h"

namespace penstock::metrics {

inline base::Uuid id_of(const std::string& topic) { return {7, std::hash<std::string>()(topic)}; }

inline metadata::ImagePtr image_with(const std::map<std::string, std::int32_t>& partitions) {
  metadata::ImageBuilder builder;
  for (const auto& [name, count] : partitions) {
    EXPECT_TRUE(builder.replay(kafka::TopicRecord{.name = name, .topic_id = id_of(name)}));
    for (std::int32_t i = 0; i < count; ++i) {
      EXPECT_TRUE(builder.replay(kafka::PartitionRecord{
          .partition_id = i, .topic_id = id_of(name), .replicas = {1}, .isr = {1}, .leader = 1}));
    }
  }
  return builder.publish().after;
}

// By the name and the values of the labels, with spaces between them.
using Samples = std::map<std::string, double>;

inline Samples samples_of(const std::string& text) {
  Samples samples;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) continue;
    std::string key = line.substr(0, line.find_first_of("{ "));
    std::istringstream pieces(line);
    for (std::string piece; std::getline(pieces, piece, '"') && std::getline(pieces, piece, '"');)
      key += " " + piece;
    EXPECT_TRUE(samples.emplace(key, std::stod(line.substr(line.rfind(' ')))).second) << line;
  }
  return samples;
}

// Those that begin so, without that beginning.
inline Samples named(const Samples& all, const std::string& beginning) {
  Samples found;
  for (const auto& [key, value] : all)
    if (key.starts_with(beginning)) found[key.substr(beginning.size())] = value;
  return found;
}

}  // namespace penstock::metrics
