#include "cli/framework/command.h"
#include "cli/mirror/mirror_changes.h"
#include "cli/mirror/mirror_status.h"
#include "cli/mirror/mirror_verify.h"

namespace penstock::cli {
namespace mirror_verbs {
namespace {

constexpr OptionSpec kSource = {"source", "HOST:PORT", "Comma-separated list of the source's brokers."};
constexpr OptionSpec kSourceConfig = {
    "source-config", "FILE", "The client.properties for the source, with its TLS and SASL settings."};
constexpr OptionSpec kForce = {"force", "", "Change the mirror although a KafkaMirror manages it."};

constexpr OptionSpec kMirrorDryRun = {"dry-run", "",
                                      "Print what would and would not be carried over, and change nothing."};
constexpr OptionSpec kAcceptMissing = {
    "accept-missing", "ITEM",
    "Item of the account for which a planned cutover does not wait. Can be repeated.", 0, true};

#define PENSTOCK_MIRROR_SPEC_OPTIONS                                                                        \
  kSource, kSourceConfig,                                                                                   \
      {"topics", "PATTERNS", "Topics to copy, such as 'orders,audit-*' (default: all).", 0, true},          \
      {"exclude-topics", "PATTERNS", "Topics to leave out.", 0, true},                                      \
      {"groups", "PATTERNS", "Groups whose offsets to copy (default: all).", 0, true},                      \
      {"exclude-groups", "PATTERNS", "Groups to leave out.", 0, true},                                      \
      {"topics-regex", "REGEX", "Topics to copy, by a regular expression. Can be repeated.", 0, true},      \
      {"exclude-topics-regex", "REGEX", "Topics to leave out, by a regular expression.", 0, true},          \
      {"groups-regex", "REGEX", "Groups whose offsets to copy, by a regular expression.", 0, true},         \
      {"exclude-groups-regex", "REGEX", "Groups to leave out, by a regular expression.", 0, true},          \
      kAcceptMissing, kMirrorDryRun,                                                                        \
      {"acls", "true|false", "Whether to copy ACLs (default false).", 0, false, "true"},                    \
      {"bytes-per-second", "SIZE", "Limit for each broker of this cluster, such as 50Mi (default: none)."}, \
  {                                                                                                         \
    "accept-data-loss", "PATTERNS", "Topics that continue when the source has removed unread records.", 0,  \
        true                                                                                                \
  }

constexpr OptionSpec kMirrorCreateOptions[] = {PENSTOCK_MIRROR_SPEC_OPTIONS, PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kUpdateOptions[] = {PENSTOCK_MIRROR_SPEC_OPTIONS, kForce, PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kMirrorShowOptions[] = {PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kMirrorChangeOptions[] = {kForce, PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kMirrorVerifyOptions[] = {
    kSource,
    kSourceConfig,
    {"topic", "PATTERNS", "Compare only these topics.", 0, true},
    {"last", "COUNT", "Compare only the last offsets of each partition."},
    PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kPromoteOptions[] = {
    {"all", "", "Promote all topics."},
    {"topic", "PATTERNS", "Promote these topics together.", 0, true},
    {"failover", "", "Promote now, without the source. Records that were not copied stay behind."},
    {"yes", "", "Confirm a failover.", 'y'},
    {"wait", "SECONDS", "Maximum time to wait. The request stays in effect afterwards (default 600)."},
    {"cancel", "", "Withdraw all requests for a promotion."},
    kAcceptMissing,
    kMirrorDryRun,
    kForce,
    PENSTOCK_CHANGE_OPTIONS};
constexpr OptionSpec kMirrorDeleteOptions[] = {
    {"force", "", "Delete it although topics stay read-only, or a KafkaMirror manages it."},
    PENSTOCK_CHANGE_OPTIONS};

aio::Task<base::Result<Answer>> show_mirrors(Asked asked) {
  if (asked.options.positional().empty()) {
    CO_TRY_ASSIGN(const auto mirrors, co_await read_mirrors(asked.admin));
    co_return mirror_list_answer(mirrors);
  }
  CO_TRY_ASSIGN(const MirrorStatus status,
                co_await read_mirror(asked.admin, asked.options.positional().front()));
  co_return mirror_answer(status);
}

base::Result<int> run_mirror_status(const Options& options) {
  return run_answer(options, "reading mirrors", show_mirrors);
}

constexpr Verb kMirrorVerbs[] = {
    {"list", "", "List the mirrors with their lag.", "", kMirrorShowOptions, run_mirror_status},
    {"create", "NAME", "Start copying topics, with their offsets, from another cluster.",
     "The brokers of this cluster connect to the source, and the command reports what they find. Key stores "
     "are\n"
     "read here, and stored in the cluster together with the passwords.",
     kMirrorCreateOptions,
     [](const Options& options) { return run_answer(options, "checking the source", create_mirror); }},
    {"status", "[NAME]", "Show a mirror's progress, time left and problems.", "", kMirrorShowOptions,
     run_mirror_status},
    {"update", "NAME", "Change a mirror's source, credentials or selection.",
     "Options that you leave out keep their values. --source and --source-config replace both the address "
     "and\n"
     "the credentials.",
     kUpdateOptions,
     [](const Options& options) { return run_answer(options, "checking the source", update_mirror); }},
    {"verify", "NAME", "Compare the records of the copy with those of the source.",
     "This command reads both sides, so pass --source-config if the source needs TLS or SASL. The exit "
     "status\n"
     "is 1 if records differ.",
     kMirrorVerifyOptions,
     [](const Options& options) { return run_answer(options, "comparing records", verify_mirror); }},
    {"pause", "NAME", "Stop contacting the source.", "", kMirrorChangeOptions,
     [](const Options& options) { return run_answer(options, "pausing", pause_mirror); }},
    {"resume", "NAME", "Continue a paused mirror, and check its stopped topics again.", "",
     kMirrorChangeOptions,
     [](const Options& options) { return run_answer(options, "resuming", resume_mirror); }},
    {"promote", "NAME", "Make mirrored topics writable. This cannot be undone.",
     "Stop the clients of the source first. A planned cutover waits until the source no longer changes, and\n"
     "until all records and group offsets are copied. It also waits for each item of the mirror's account "
     "that\n"
     "is Missing or Unknown, unless you accept it. A failover never waits.",
     kPromoteOptions,
     [](const Options& options) { return run_answer(options, "promoting", promote_mirror); }},
    {"delete", "NAME", "Delete a mirror and its credentials. Its topics keep their records.", "",
     kMirrorDeleteOptions,
     [](const Options& options) { return run_answer(options, "deleting", remove_mirror); }},
};

}  // namespace
}  // namespace mirror_verbs

extern const Command mirror_command;
const Command mirror_command = {
    .name = "mirror",
    .summary = "Copy another cluster's topics with their offsets, and promote them.",
    .details =
        "In a pattern, * matches any text. If a KafkaMirror manages the mirror, edit that resource instead. "
        "A dry\n"
        "run exits with status 1 if it finds a problem, or an item that is Missing or Unknown.",
    .verbs = mirror_verbs::kMirrorVerbs,
};

}  // namespace penstock::cli
