// Keeps a node's records and metadata from the machine's other users. The owner's group keeps its access,
// which Kubernetes' fsGroup and OpenShift's changing user IDs need.
//
// Threads: the main thread; calls block.
#pragma once

#include <string>

namespace penstock::server {

// Applies to every file and directory that this process creates from now on.
void deny_others_new_files();

// Applies to the entries of a log directory, which Kafka and earlier releases created readable by everyone.
// The directory itself may be a mount point that other users share, so it stays as it is.
void deny_others_existing_files(const std::string& directory);

}  // namespace penstock::server
