// The operator is optimized for size and its tests are not optimized, but they spend half of their time
// copying, comparing and destroying JSON. This file is optimized for speed, and the linker prefers its copies
// of those templates.
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

using Json = nlohmann::json;

template nlohmann::basic_json<>::basic_json(const Json&);
template nlohmann::basic_json<>::basic_json(Json&&) noexcept;
template nlohmann::basic_json<>::basic_json(initializer_list_t, bool, value_t);
template nlohmann::basic_json<>::basic_json::~basic_json() noexcept;
template Json& nlohmann::basic_json<>::operator=(Json) noexcept;
template Json& nlohmann::basic_json<>::operator[](std::string);
template const Json& nlohmann::basic_json<>::operator[](const std::string&) const;
template bool nlohmann::basic_json<>::operator==(const Json&) const noexcept;
template Json::const_iterator nlohmann::basic_json<>::find(const std::string&) const;
template Json::const_iterator nlohmann::basic_json<>::find(std::string_view&) const;
template std::string nlohmann::basic_json<>::dump(int, char, bool, error_handler_t) const;
template class std::basic_string<char>;
template class std::basic_string_view<char>;
template class std::vector<Json>;
template class std::map<std::string, Json, std::less<>>;
