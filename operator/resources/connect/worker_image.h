// Describes how the published images of Kafka Connect differ. The operator cannot inspect an image.
//
// Threads: It has pure functions.
#pragma once

#include <vector>

#include "operator/resources/schema/schema.h"

namespace penstock::resources {

// The images of Apache Kafka and of Confluent run as this user.
inline constexpr int kDefaultWorkerUserId = 1000;

// Returns the user that owns the files of a KafkaConnect's image, judging by its name and command.
int worker_user_id(const Json& connect);

// Returns the variables of spec.podTemplate that only an image's entrypoint would apply.
std::vector<FieldError> find_ignored_worker_variables(const Json& connect);

}  // namespace penstock::resources
