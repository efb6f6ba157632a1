// The ports and names that the operator uses in a node's pod, which a spec therefore cannot use.
//
// Threads: It has only constants.
#pragma once

#include <string_view>

namespace penstock::resources {

inline constexpr int kClientPort = 9092;
inline constexpr int kControllerPort = 9093;  // This is the default of ClusterIdentity::controller_port.
inline constexpr int kAdminPort = 9644;

// Keys and certificates are mounted below this directory.
inline constexpr const char* kSecurityDirectory = "/etc/penstock-security";
inline constexpr const char* kSecurityVolumePrefix = "penstock-";
inline constexpr std::string_view kTlsPortPrefix = "tls-";
inline constexpr std::string_view kTcpPortPrefix = "tcp-";
inline constexpr const char* kHostAddressVariable = "PENSTOCK_HOST_IP";

}  // namespace penstock::resources
