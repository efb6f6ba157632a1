// Where the brokers are, and how to talk to them: --bootstrap-server, --command-config and their older names.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "base/error.h"
#include "cli/client/client_properties.h"
#include "cli/framework/options.h"
#include "kafka/client/endpoint.h"

namespace penstock::cli {

inline constexpr std::string_view kDefaultBootstrap = "localhost:9092";
// In a broker's pod it names the cluster.
inline constexpr const char* kBootstrapVariable = "PENSTOCK_BOOTSTRAP_SERVERS";

// From --bootstrap-server or --broker-list, else bootstrap.servers of the properties.
std::optional<std::string> given_bootstrap(const Options& options, const base::Properties& properties);
// That of a tunnel, while there is one. Else the given one, else PENSTOCK_BOOTSTRAP_SERVERS of the
// environment, else localhost:9092. ERRORS: kInvalidArgument, also for a given one beside a tunnel.
base::Result<std::vector<kafka::Endpoint>> bootstrap_of(const Options& options,
                                                        const base::Properties& properties);
// The same as one string, for librdkafka.
std::string join(const std::vector<kafka::Endpoint>& endpoints);

// Returns whether the properties choose a protocol, credentials or a trust store.
bool has_security_properties(const base::Properties& properties);

// The properties of the file options (in order), then of the "key=value" options, which win.
// If "command-config" is among the file options, the login of an open tunnel is added.
// ERRORS: kInvalidArgument, kIo, kNotFound, naming the file or the text.
base::Result<base::Properties> properties_of(const Options& options,
                                             const std::vector<std::string_view>& file_options,
                                             const std::vector<std::string_view>& pair_options);

// As properties_of(), for one file. Warns of entries that Kafka would decode differently.
base::Result<base::Properties> load_properties_file(const std::string& path);

// As validate_client_properties(). An error names the line of the file of `options` that has the value.
base::Result<base::Properties> validated_properties(ClientType client, const Options& options,
                                                    base::Properties properties);

// The whole content of a file. ERRORS: kNotFound, kIo; kLimitExceeded from 2 GiB on, and above 64 MiB for a
// pipe or a device, which may have no end.
base::Result<std::string> read_file(const std::string& path);
// The same with a lower limit.
base::Result<std::string> read_file_up_to(const std::string& path, std::size_t bytes_max);
// Also decodes the file by its byte order mark.
base::Result<std::string> read_text_file(const std::string& path, std::size_t bytes_max);

// The size limit of the CSV and JSON files that list partitions.
inline constexpr std::size_t kPartitionFileBytesMax = 32 << 20;

}  // namespace penstock::cli
