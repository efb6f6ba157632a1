// Beast's parser, fed by hand. Internal to base/net.
#pragma once

#include <stdexcept>
#include <string>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace penstock::net {

// Takes from `unread` what belongs to the message. That more is needed is no error.
template <typename Parser>
boost::beast::error_code feed(Parser& parser, std::string& unread) {
  boost::beast::error_code code;
  try {
    while (!code && !unread.empty() && !parser.is_done())
      unread.erase(0, parser.put(boost::asio::buffer(unread), code));
  } catch (const std::length_error&) {
    return boost::beast::http::error::header_limit;  // Its limit on headers does not cover those behind a
                                                     // body.
  }
  return code == boost::beast::http::error::need_more ? boost::beast::error_code() : code;
}

}  // namespace penstock::net
