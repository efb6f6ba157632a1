// What format takes behind --add-scram, as kafka-storage does:
//   SCRAM-SHA-512=[name=alice,password=secret]
// with iterations=N and salt=BASE64 as one likes; with a salt, saltedpassword=BASE64 may stand for the
// password. Values may be in double quotes.
//
// Threads: any. Source: KIP-900.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/random.h"
#include "kafka/messages/user_scram_credential_record.h"

namespace penstock::server {

// ERRORS: kInvalidArgument, which repeats nothing of the text.
base::Result<kafka::UserScramCredentialRecord> parse_scram_argument(std::string_view text,
                                                                    base::Random& random);

}  // namespace penstock::server
