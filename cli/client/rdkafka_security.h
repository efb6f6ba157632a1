// TLS and SASL as a Java client.properties has them, for librdkafka.
//
// Threads: blocks the calling thread.
#pragma once

#include <string>

#include "base/config.h"
#include "base/error.h"

namespace penstock::kafka {
struct ClientSecurity;
}

namespace penstock::cli {

// Connects once if TLS or SASL is configured. An unreachable broker is no error. ERRORS: kPermissionDenied.
base::Result<> check_login(const kafka::ClientSecurity& security, const std::string& bootstrap);

// The properties with librdkafka's in place of Java's; as they are where they use librdkafka's already.
// It logs in once by itself: librdkafka would try a login that is refused again and again.
// ERRORS: kPermissionDenied for that; those of kafka::client_security().
base::Result<base::Properties> secured_for_rdkafka(base::Properties properties, const std::string& bootstrap);

}  // namespace penstock::cli
