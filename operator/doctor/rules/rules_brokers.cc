// Who can be reached, who serves, and who decides.
#include <algorithm>

#include "operator/doctor/rules/rules.h"

namespace penstock::diagnosis {
namespace {

// Every node fetches the metadata log twice a second.
constexpr std::int64_t kHeardMs = 3'000;

bool is_heard(std::int64_t ago_ms) { return ago_ms >= 0 && ago_ms < kHeardMs; }

// Something is there, and it does not get on with us. False for any other outcome.
bool tell_of_door(Case& found, const std::string& subject, const Contact& contact) {
  const std::string look = fmt::format("openssl s_client -connect {} </dev/null | openssl x509 -noout ",
                                       shell_word(contact.address));
  const auto tell = [&](const char* reason, const char* words, Remedy remedy) {
    Finding& finding = found.add(reason, Severity::kCritical, subject, words + (" " + subject));
    finding.evidence = {contact.error};
    finding.remedies = {std::move(remedy)};
    return true;
  };
  switch (contact.outcome) {
    case Contact::kCertificateExpired:
      return tell(
          "CertificateExpired", "An expired TLS certificate was presented by",
          {"Replace the certificate in the broker's ssl.keystore.location. To inspect the current one",
           look + "-subject -dates"});
    case Contact::kCertificateRefused:
      return tell("CertificateRefused", "TLS certificate verification failed between this client and",
                  {"Check that the broker's certificate covers this host name, that its CA is in the "
                   "client's ssl.truststore.location, and whether the listener requires a client certificate",
                   look + "-issuer -dates -ext subjectAltName"});
    case Contact::kLoginRefused:
      return tell("LoginRefused", "Authentication failed for this client at",
                  {"Correct sasl.mechanism and sasl.jaas.config. An administrator can list the users that "
                   "have SCRAM credentials",
                   "kafka-configs.sh --describe --entity-type users"});
    case Contact::kOtherProtocol:
      return tell("WrongProtocol",
                  "This client's security protocol does not match, or Kafka is not listening, at",
                  {"Pass the security.protocol, ssl.* and sasl.* settings that this listener requires",
                   fmt::format("penstock doctor --bootstrap-server {} --command-config client.properties",
                               shell_word(contact.address))});
    default:
      return false;
  }
}

void add_evidence(const Case& found, Finding& finding, std::int32_t id, const BrokerFacts& broker) {
  if (!broker.contact.error.empty()) finding.evidence.push_back(broker.contact.error);
  if (broker.is_fenced)
    finding.evidence.push_back("The broker is fenced or is not registered with the controller");
  if (broker.heard_ago_ms >= kHeardMs)
    finding.evidence.push_back("It last fetched the metadata log " + span_text(broker.heard_ago_ms) + " ago");
  if (const auto* pod = found.now.pod(id); pod != nullptr && !pod->is_ready)
    finding.evidence.push_back(fmt::format("Pod {} is not ready{}", pod->name, pod->state));
  found.blame(finding, broker_name(id), {"DiskFull", "DiskFailed", "DiskSlow", "VolumeLost", "OutOfMemory"});
}

bool has_replicas(const Facts& facts, std::int32_t id) {
  for (const auto& [name, topic] : facts.topics) {
    for (const PartitionFacts& partition : topic.partitions)
      if (std::ranges::count(partition.replicas, id) > 0) return true;
  }
  return false;
}

const ResourceFacts::Pod* pod_on_down_node(const Case& found, std::int32_t id) {
  const ResourceFacts::Pod* pod = found.now.pod(id);
  return pod != nullptr && found.has("node " + pod->node, {"NodeDown"}) ? pod : nullptr;
}

void tell_down(Case& found, std::int32_t id, const BrokerFacts& broker) {
  Finding& finding =
      found.add("BrokerDown", Severity::kWarning, broker_name(id), fmt::format("Broker {} is down", id));
  add_evidence(found, finding, id, broker);
  if (const auto* pod = pod_on_down_node(found, id)) {
    found.blame(finding, "node " + pod->node, {"NodeDown"});
    finding.remedies = {
        {"Recover the node, because the pod's log and status are unavailable until then. To see "
         "where the pod runs",
         found.kubectl("get pod " + shell_word(pod->name) + " -o wide")}};
    return;
  }
  if (const auto* pod = found.now.pod(id)) {
    finding.remedies = {{"Read the log of the previous container to see why it exited",
                         found.kubectl("logs --previous " + shell_word(pod->name) + pod->container_option())},
                        {"Check the pod's events if it does not start",
                         found.kubectl("describe pod " + shell_word(pod->name))}};
    // One that has never run, for want of a node or an image, has no log.
    if (!pod->state.empty() && !pod->has_exited_before)
      finding.remedies = {
          {"Check the pod's events to see why it does not start", finding.remedies.back().command}};
    if (pod->is_running && pod->state.empty())
      finding.remedies = {
          {"The broker has not exited. Read its log: it may be frozen, or isolated because it reaches no "
           "other node",
           found.log_of(id)}};
    if (pod->is_terminating)
      finding.remedies = {{"The pod is terminating. Wait for it to be replaced",
                           found.kubectl("get pod " + shell_word(pod->name) + " -o wide")}};
    return;
  }
  finding.remedies = {
      {"Check that the broker's host is up. If the broker has exited, read the end of its log, then start it",
       "penstock-broker --config server.properties"}};
  if (found.now.is_managed || broker.contact.address.contains(".svc:") ||
      broker.contact.address.contains(".svc."))
    finding.remedies = {
        {"The broker runs in Kubernetes. With a kubeconfig for that cluster, check its pod and the pod's "
         "node",
         "kubectl get pods -A -l penstock.dev/cluster -o wide"}};
  if (broker.is_fenced && !found.now.topics.empty() && !has_replicas(found.now, id)) {
    finding.remedies.push_back({"The broker has no replicas. If it was removed permanently, unregister it",
                                found.ask(fmt::format("kafka-cluster.sh unregister --id {}", id))});
  }
}

void tell_hangs(Case& found, std::int32_t id, const BrokerFacts& broker) {
  Finding& finding =
      found.add("BrokerHangs", Severity::kWarning, broker_name(id),
                fmt::format("Broker {} accepts connections but does not respond to requests", id));
  add_evidence(found, finding, id, broker);
  const auto* pod = found.now.pod(id);
  finding.remedies = {pod != nullptr
                          ? Remedy{"Restart the broker", found.kubectl("delete pod " + shell_word(pod->name))}
                          : Remedy{"On the broker's host, check whether the process is stopped (state T) or "
                                   "blocked on disk I/O (state D), then restart it",
                                   "ps -C penstock-broker,java -o pid,stat,wchan,cmd"}};
}

void tell_cut_off(Case& found, std::int32_t id, const BrokerFacts& broker) {
  Finding& finding = found.add("BrokerCutOff", Severity::kWarning, broker_name(id),
                               fmt::format("Broker {} is running but fenced", id));
  add_evidence(found, finding, id, broker);
  finding.evidence.push_back(
      is_heard(broker.heard_ago_ms)
          ? "It is fetching the metadata log from the controller, so it may still be starting"
          : "It responds to clients but is not fetching the metadata log from the controller");
  finding.remedies = {
      {"Check the broker's log and its network connectivity to the controllers", found.log_of(id)}};
}

void report_isolated(Case& found, std::int32_t id) {
  Finding& finding = found.add("BrokerCutOff", Severity::kWarning, broker_name(id),
                               fmt::format("Broker {} is running but isolated", id));
  finding.evidence = {
      "It reaches neither the metadata quorum nor the other replicas, so it closes client connections"};
  finding.remedies = {
      {"Check the other nodes and the network between them. This broker recovers without a restart",
       found.log_of(id)}};
}

void tell_wrong_address(Case& found, std::int32_t id, const BrokerFacts& broker) {
  Finding& finding = found.add("WrongAdvertisedAddress", Severity::kCritical, broker_name(id),
                               fmt::format("Broker {} advertises {}, but {} cannot reach it at that address",
                                           id, broker.contact.address, found.now.viewpoint));
  finding.evidence = {broker.contact.error,
                      "The broker is unfenced, so clients are directed to this address"};
  if (found.now.resource) {
    finding.remedies.push_back({"To connect from outside Kubernetes, forward a port to each broker",
                                fmt::format("penstock port-forward{} {} -n {}", found.kubeconfig(),
                                            found.now.resource->name, found.now.resource->ns)});
  }
  finding.remedies.push_back(
      {"Allow traffic to this address, or restart the broker with advertised.listeners that clients can "
       "reach",
       "penstock-broker --config server.properties --override "
       "advertised.listeners=LISTENER://HOST:PORT"});
}

void check_broker(Case& found, std::int32_t id, const BrokerFacts& broker) {
  if (broker.gauges && broker.gauges->isolated > 0) return report_isolated(found, id);
  const Contact::Outcome outcome = broker.contact.outcome;
  const BrokerFacts* earlier = found.before.broker(id);
  const bool lasts = earlier != nullptr && earlier->contact.outcome == outcome;
  if (outcome != Contact::kAnswers && pod_on_down_node(found, id) != nullptr) {
    // A proxy or a forwarded port accepts connections for a dead node, so the broker would seem to hang.
    tell_down(found, id, broker);
  } else if (outcome == Contact::kNotTried) {
    const auto* pod = found.now.pod(id);
    if (broker.is_fenced || (pod != nullptr && !pod->is_ready)) tell_down(found, id, broker);
  } else if (outcome == Contact::kAnswers) {
    if (broker.is_fenced && lasts && earlier->is_fenced) tell_cut_off(found, id, broker);
  } else if (outcome == Contact::kSilent) {
    if (lasts || broker.is_fenced) tell_hangs(found, id, broker);
  } else if (broker.is_fenced) {
    tell_down(found, id, broker);
  } else if (outcome == Contact::kUnreached || outcome == Contact::kOtherNode) {
    // Without a controller nobody is fenced, however long it is dead.
    const bool is_alive = is_heard(broker.heard_ago_ms) || found.now.quorum.state == QuorumFacts::kNotAsked;
    if (!is_alive) tell_down(found, id, broker);
    if (is_alive && lasts) tell_wrong_address(found, id, broker);
  } else if (lasts && outcome != Contact::kCertificateExpired) {
    tell_of_door(found, broker_name(id), broker.contact);
  }
}

std::string demotion_of(const Facts& facts, std::int32_t id) {
  for (const auto& [reporter, broker] : facts.brokers) {
    if (broker.gauges && broker.gauges->demotions.contains(id)) return broker.gauges->demotions.at(id);
  }
  return facts.pod(id) == nullptr ? "" : facts.pod(id)->demotion;
}

void check_demotion(Case& found, std::int32_t id) {
  const std::string cause = demotion_of(found.now, id);
  // Other rules report a silent broker.
  if (cause.empty() || cause == "Silent") return;
  Finding& finding = found.add("BrokerDemoted", Severity::kWarning, broker_name(id),
                               fmt::format("Broker {} is demoted with cause {}", id, cause));
  finding.evidence = {
      "The controller has moved its leaderships to other brokers. It is restored after it has been healthy "
      "for its probation"};
  const char* part = cause.starts_with("Disk") ? "the latency of its volume"
                     : cause == "Unreachable"
                         ? "that the other brokers can connect to its inter-broker listener"
                         : "its CPU and memory limits";
  finding.remedies = {{fmt::format("Check {}, and read its log", part), found.log_of(id)}};
}

void tell_no_quorum(Case& found) {
  const Facts& now = found.now;
  Finding& finding = found.add(
      "NoQuorum", Severity::kCritical, kCluster,
      "The metadata quorum has no leader, so partition leader elections and topic changes are blocked");
  finding.evidence = {now.is_reached ? now.quorum.error : "The operator reports no active controller"};
  if (!now.quorum.addresses.empty())
    finding.evidence.push_back("The configured controller addresses are " + now.quorum.addresses);
  finding.remedies = {
      {"Start controllers until a majority of the voters are running and can reach each other, then verify "
       "the quorum",
       found.ask("kafka-metadata-quorum.sh") + " describe --status"}};
  // Who votes only a leader tells. Where the brokers that answer do, those that are away are likely to.
  const bool do_brokers_vote =
      std::ranges::any_of(now.brokers, [](const auto& entry) { return entry.second.is_controller; });
  for (const auto& [id, broker] : now.brokers) {
    if (do_brokers_vote || !now.is_reached)
      found.blame(finding, broker_name(id), {"BrokerDown", "BrokerHangs"});
  }
}

}  // namespace

void check_bootstrap(Case& found) {
  const Facts& now = found.now;
  if (now.is_reached || now.bootstrap.empty()) return;
  // It is usual that brokers in Kubernetes do not let a laptop in.
  if (now.resource && (now.is_address_guessed || now.resource->is_asleep)) return;
  for (const Contact& contact : now.bootstrap)
    if (tell_of_door(found, contact.address, contact)) return;
  Finding& finding =
      found.add("Unreachable", Severity::kCritical, kCluster, "No broker is reachable from " + now.viewpoint);
  for (const Contact& contact : now.bootstrap) finding.evidence.push_back(contact.error);
  for (const auto& [id, broker] : now.brokers) blame_broker(found, finding, id);
  finding.remedies = {{"Check that the brokers are running, or try another bootstrap address",
                       "penstock doctor --bootstrap-server HOST:PORT"}};
  if (now.resource)
    finding.remedies = {{"Check that the pods are running and that no NetworkPolicy blocks this client",
                         found.kubectl("get pods,networkpolicies")}};
}

void check_brokers(Case& found) {
  for (const auto& [id, broker] : found.now.brokers) {
    check_broker(found, id, broker);
    check_demotion(found, id);
  }
}

void check_quorum(Case& found) {
  const QuorumFacts& quorum = found.now.quorum;
  const bool is_told =
      quorum.state == QuorumFacts::kNotAsked && found.now.resource && found.now.resource->lacks_controller;
  if (is_told || (quorum.state == QuorumFacts::kWithoutLeader && found.before.quorum.state == quorum.state))
    tell_no_quorum(found);
  for (const auto& [id, ago_ms] : quorum.voters) {
    const auto earlier = found.before.quorum.voters.find(id);
    const bool is_missed =
        !is_heard(ago_ms) && earlier != found.before.quorum.voters.end() && !is_heard(earlier->second);
    if (!is_missed && !found.has(broker_name(id), {"BrokerDown"})) continue;
    Finding& finding = found.add(
        "VoterAway", Severity::kWarning, fmt::format("controller {}", id),
        fmt::format("Controller {} is a voter but is not fetching from the metadata quorum leader", id));
    finding.evidence = {
        fmt::format("The quorum leader, node {}, {}", quorum.leader,
                    ago_ms < 0 ? "has received no fetch from it"
                               : "last received a fetch from it " + span_text(ago_ms) + " ago"),
        fmt::format(
            "The quorum can commit metadata changes only while at least {} of its {} voters are available",
            quorum.voters.size() / 2 + 1, quorum.voters.size())};
    finding.remedies = {
        {"Start the controller or restore its network connectivity, then verify that it catches up",
         found.ask("kafka-metadata-quorum.sh") + " describe --replication"}};
    blame_broker(found, finding, id);
  }
}

}  // namespace penstock::diagnosis
