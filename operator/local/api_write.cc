#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/json_depth.h"
#include "operator/kube/document/node.h"
#include "operator/kube/document/reader.h"
#include "operator/local/api.h"
#include "operator/local/patch.h"
#include "operator/resources/schema/irreversible.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::local {

using base::Errc;

namespace {

WriteOptions options_of(const ApiRequest& request) {
  WriteOptions options;
  options.manager = request.query_value("fieldManager");
  if (options.manager.empty()) options.manager = request.user_agent.substr(0, request.user_agent.find('/'));
  if (options.manager.empty()) options.manager = "unknown";
  options.is_dry_run = request.query_value("dryRun") == "All";
  options.is_forced = request.query_flag("force");
  options.is_strict = request.query_value("fieldValidation") == "Strict";
  return options;
}

// The journal stores objects inside other objects, and parse_json() must be able to read them back.
static_assert(document::kDepthMax <= base::kJsonDepthMax / 2);

base::Result<document::NodePtr> parse_body(const ApiRequest& request) {
  using document::DuplicateKeys;
  const auto duplicates = options_of(request).is_strict ? DuplicateKeys::kReject : DuplicateKeys::kLastWins;
  if (!request.content_type.contains("yaml")) return document::read_json(request.body, duplicates);
  TRY_ASSIGN(const document::Stream stream, document::read_stream(request.body, duplicates));
  if (stream.documents.size() != 1) return base::fail(Errc::kCorrupt, "expected exactly one YAML document");
  return stream.documents.front().root;
}

base::Result<Json> body_of(const ApiRequest& request) {
  const auto root = parse_body(request);
  if (!root) return base::fail(Errc::kCorrupt, "invalid request body: " + root.error().what());
  return (*root)->to_json();
}

// A body that names another object than the path does would otherwise be written under the wrong name.
base::Result<> check_identity(const Kind& kind, const std::string& ns, const std::string& name,
                              const Json& object) {
  if (!object.is_object()) return base::fail(Errc::kCorrupt, "the request body must be an object");
  const std::string body_kind = text_at(object, "/kind");
  if (!body_kind.empty() && body_kind != kind.kind)
    return base::fail(Errc::kCorrupt,
                      fmt::format("the kind of the object ({}) does not match the kind on the URL ({})",
                                  body_kind, kind.kind));
  const std::string body_ns = namespace_of(object);
  if (kind.is_namespaced && !body_ns.empty() && body_ns != ns)
    return base::fail(
        Errc::kCorrupt,
        fmt::format("the namespace of the object ({}) does not match the namespace on the URL ({})", body_ns,
                    ns));
  const std::string body_name = name_of(object);
  if (!name.empty() && !body_name.empty() && body_name != name)
    return base::fail(
        Errc::kCorrupt,
        fmt::format("the name of the object ({}) does not match the name on the URL ({})", body_name, name));
  return {};
}

ApiReply with_warnings(ApiReply reply, const ObjectPtr& stored, const ObjectPtr& old) {
  if (!stored || !old) return reply;
  for (const auto& change : resources::find_irreversible_changes(*stored, *old))
    reply.warnings.push_back(change.to_string());
  return reply;
}

}  // namespace

base::Result<ApiReply> Api::create(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(Json object, body_of(request));
  resources::drop_null_fields(object);
  const std::string ns = target.kind->is_namespaced && target.ns.empty() ? kDefaultNamespace : target.ns;
  TRY(check_identity(*target.kind, ns, "", object));
  TRY_ASSIGN(const ObjectPtr created,
             objects_.create(*target.kind, ns, std::move(object), options_of(request)));
  return reply_with(request, target, created, 201);
}

base::Result<ApiReply> Api::replace(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(Json object, body_of(request));
  resources::drop_null_fields(object);
  TRY(check_identity(*target.kind, target.ns, target.name, object));
  WriteOptions options = options_of(request);
  options.subresource = target.subresource;
  const ObjectPtr old = objects_.get(*target.kind, target.ns, target.name).value_or(nullptr);
  TRY_ASSIGN(const ObjectPtr updated,
             objects_.update(*target.kind, target.ns, target.name, std::move(object), options));
  return with_warnings(reply_with(request, target, updated), updated, old);
}

base::Result<ApiReply> Api::patch(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(Json body, body_of(request));
  WriteOptions options = options_of(request);
  options.subresource = target.subresource;
  const std::string_view type =
      std::string_view(request.content_type).substr(0, request.content_type.find(';'));
  if (type == "application/apply-patch+yaml") {
    if (request.query_value("fieldManager").empty())
      return base::fail(Errc::kCorrupt, "fieldManager is required for apply patch");
    TRY(check_identity(*target.kind, target.ns, target.name, body));
    if (target.subresource == "status") {
      TRY_ASSIGN(const ObjectPtr live, objects_.get(*target.kind, target.ns, target.name));
      Json merged = merge_patch(*live, {{"status", value_at(body, "/status")}});
      TRY_ASSIGN(const ObjectPtr stored,
                 objects_.update(*target.kind, target.ns, target.name, std::move(merged), options));
      return reply_with(request, target, stored);
    }
    resources::drop_null_fields(body);
    if (body.contains("metadata") && !body["metadata"].is_object())
      return base::fail(Errc::kCorrupt, "metadata: must be an object");
    body["metadata"]["name"] = target.name;
    const ObjectPtr old = objects_.get(*target.kind, target.ns, target.name).value_or(nullptr);
    TRY_ASSIGN(const ObjectPtr stored,
               objects_.apply(*target.kind, target.ns, target.name, std::move(body), options));
    return with_warnings(reply_with(request, target, stored, old ? 200 : 201), stored, old);
  }
  TRY_ASSIGN(const ObjectPtr live, objects_.get(*target.kind, target.ns, target.name));
  Json patched;
  if (type == "application/merge-patch+json") {
    patched = merge_patch(*live, body);
  } else if (type == "application/json-patch+json") {
    TRY_ASSIGN(patched, json_patch(*live, body));
  } else if (type == "application/strategic-merge-patch+json" && !target.kind->schema) {
    patched = strategic_merge_patch(*live, body);
  } else {
    return base::fail(Errc::kUnsupported, fmt::format("patches of type \"{}\" are not supported for {}", type,
                                                      target.kind->plural));
  }
  TRY(check_identity(*target.kind, target.ns, target.name, patched));
  TRY_ASSIGN(const ObjectPtr stored,
             objects_.update(*target.kind, target.ns, target.name, std::move(patched), options));
  return with_warnings(reply_with(request, target, stored), stored, live);
}

namespace {

base::Result<DeletionOptions> deletion_of(const ApiRequest& request, const Json& body) {
  DeletionOptions options;
  options.uid = text_at(body, "/preconditions/uid");
  options.resource_version = text_at(body, "/preconditions/resourceVersion");
  options.grace_seconds = number_at(body, "/gracePeriodSeconds", -1);
  if (const std::string grace = request.query_value("gracePeriodSeconds"); !grace.empty())
    options.grace_seconds = std::atoll(grace.c_str());
  std::string propagation = text_at(body, "/propagationPolicy");
  if (propagation.empty()) propagation = request.query_value("propagationPolicy");
  options.is_orphaning = propagation == "Orphan";
  options.is_dry_run = request.query_value("dryRun") == "All" || !value_at(body, "/dryRun").empty();
  return options;
}

base::Result<Json> optional_body(const ApiRequest& request) {
  if (request.body.empty()) return Json::object();
  return body_of(request);
}

}  // namespace

base::Result<ApiReply> Api::remove(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(const Json body, optional_body(request));
  TRY_ASSIGN(const DeletionOptions options, deletion_of(request, body));
  TRY_ASSIGN(const ObjectPtr last, objects_.remove(*target.kind, target.ns, target.name, options));
  if (objects_.get(*target.kind, target.ns, target.name)) return json_reply(*last);
  return json_reply({{"kind", "Status"},
                     {"apiVersion", "v1"},
                     {"metadata", Json::object()},
                     {"status", "Success"},
                     {"details",
                      {{"name", target.name},
                       {"group", target.kind->group},
                       {"kind", target.kind->plural},
                       {"uid", uid_of(*last)}}}});
}

base::Result<ApiReply> Api::remove_all(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(const Json body, optional_body(request));
  TRY_ASSIGN(const DeletionOptions options, deletion_of(request, body));
  TRY_ASSIGN(const Selector selector,
             Selector::parse(request.query_value("labelSelector"), request.query_value("fieldSelector")));
  Json items = Json::array();
  for (const ObjectPtr& object : objects_.store().list(target.kind->resource(), target.ns)) {
    if (!selector.matches(*object)) continue;
    TRY(objects_.remove(*target.kind, namespace_of(*object), name_of(*object), options));
    items.push_back(*object);
  }
  return json_reply({{"kind", target.kind->list_kind()},
                     {"apiVersion", target.kind->api_version()},
                     {"metadata", {{"resourceVersion", std::to_string(objects_.store().revision())}}},
                     {"items", std::move(items)}});
}

base::Result<ApiReply> Api::write_scale(const ApiRequest& request, const Target& target) {
  TRY_ASSIGN(const Json body, body_of(request));
  TRY_ASSIGN(const ObjectPtr live, objects_.get(*target.kind, target.ns, target.name));
  const std::int64_t replicas = number_at(body, "/spec/replicas", -1);
  if (replicas < 0)
    return base::fail(Errc::kInvalidArgument, "spec.replicas: must be greater than or equal to 0");
  Json object = *live;
  object["spec"]["replicas"] = replicas;
  const std::string version = text_at(body, "/metadata/resourceVersion");
  if (!version.empty()) object["metadata"]["resourceVersion"] = version;
  TRY(objects_.update(*target.kind, target.ns, target.name, std::move(object), options_of(request)));
  return read_scale(target);
}

}  // namespace penstock::local
