// Decides which dynamic broker configs are accepted. Kafka's rules apply. In addition, a change is rejected
// if a running broker would ignore it and the user would rely on it, as with a listener or a key store.
//
// Threads: pure functions.
// Source: DynamicBrokerConfig and KafkaConfig of Apache Kafka 4.4.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "broker/controller/refusals.h"
#include "broker/metadata/config_view.h"

namespace penstock::metadata {

// `broker` is empty for the defaults of all brokers.
Refused check_broker_change(const BrokerConfigView& configs, std::string_view broker, const std::string& name,
                            const std::string& value);

// Checks the rules that involve several configs, if one of them is in `touched`. `properties` are the broker
// configs in effect after the change.
Refused check_broker_combination(const base::Properties& properties, const std::set<std::string>& touched);

}  // namespace penstock::metadata
