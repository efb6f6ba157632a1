// Reads the config and credentials files of the AWS CLI.
//
// Source: botocore's configloader.py, which uses Python's RawConfigParser.
// Threads: any. It blocks.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/disk.h"

namespace penstock::identity {

struct IniSection {
  std::string name;
  base::Properties values{};  // A setting that is nested under another has the name "OUTER.INNER".
};

// Returns the sections in their order, each with the values of [DEFAULT]. An absent file has none.
// ERRORS: those of reading; kInvalidArgument naming the line, without quoting it.
base::Result<std::vector<IniSection>> read_aws_ini(base::Disk& disk, const std::string& path);

}  // namespace penstock::identity
