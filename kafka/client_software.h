// Identifies the client library from the software name and version in an ApiVersions request (KIP-511).
//
// Threads: This is a pure function.
#pragma once

#include <cstdint>
#include <string_view>

namespace penstock::kafka {

enum class ClientSoftware : std::uint8_t { kOther, kJava, kLibrdkafka, kPenstock };

inline ClientSoftware client_software_of(std::string_view name, std::string_view version) {
  if (name == "apache-kafka-java") return ClientSoftware::kJava;
  // A binding of librdkafka may send a name of its own.
  if (name.contains("rdkafka") || version.contains("rdkafka") || name.starts_with("confluent-kafka-"))
    return ClientSoftware::kLibrdkafka;
  return name == "penstock" ? ClientSoftware::kPenstock : ClientSoftware::kOther;
}

}  // namespace penstock::kafka
