#include "base/objects/s3/responses.h"

#include <gtest/gtest.h>

#include "base/objects/http/content_range.h"
#include "base/objects/s3/errors.h"
#include "base/rest/xml.h"
#include "base/text.h"

namespace penstock::objects::s3::responses_test {
namespace {

const std::string kListing = R"(<?xml version="1.0" encoding="UTF-8"?>
<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Delimiter/><IsTruncated>true</IsTruncated>
<NextContinuationToken>next</NextContinuationToken>
<Contents><Key>p/</Key><LastModified>2027-01-02T03:04:05Z</LastModified><Size>0</Size></Contents>
<Contents><Key>p/a&amp;&#34;b</Key><LastModified>2027-01-02T03:04:05.678Z</LastModified><Size>5</Size></Contents>
<CommonPrefixes><Prefix>p/c/</Prefix></CommonPrefixes></ListBucketResult>)";

TEST(S3Listing, SkipsFolderMarkersAndDecodesKeys) {
  const ListPage page = parse_list_page(kListing, "p/", {}).value();
  ASSERT_EQ(page.objects.size(), 1);
  EXPECT_EQ(page.objects[0].key, "a&\"b");
  EXPECT_EQ(page.objects[0].size_bytes, 5);
  EXPECT_EQ(page.objects[0].modified_ms, 1'798'859'045'000);
  EXPECT_EQ(page.folders, std::vector<std::string>{"c/"});
  EXPECT_EQ(page.next_page_token, "next");
}

TEST(S3Lifecycle, ARuleCountsOnlyIfItExpiresEveryNoncurrentVersionOfThePrefix) {
  const std::string rules = R"(<LifecycleConfiguration><Rule><Status>Enabled</Status></Rule>
<Rule><Status>Enabled</Status><Filter/><NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays>
</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>)";
  const auto counts_with = [&](std::string_view from, std::string_view to) {
    return has_noncurrent_expiration(base::replace_all(rules, from, to), "prod/main/").value();
  };
  for (const char* filter :
       {"", "<Prefix>prod/</Prefix>", "<Filter><Prefix>prod/main/</Prefix></Filter>",
        "<Filter><And><Prefix>p</Prefix><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan></And></Filter>"})
    EXPECT_TRUE(counts_with("<Filter/>", filter)) << filter;
  for (const char* filter : {"<Prefix>test/</Prefix>", "<Filter><Prefix>prod/main/backups/</Prefix></Filter>",
                             "<Filter><Tag><Key>a</Key><Value/></Tag></Filter>",
                             "<Filter><And><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter>"})
    EXPECT_FALSE(counts_with("<Filter/>", filter)) << filter;
  EXPECT_FALSE(counts_with("Enabled", "Disabled"));
  EXPECT_FALSE(counts_with("VersionExpiration", "VersionTransition"));
  EXPECT_FALSE(counts_with("</NoncurrentDays>",
                           "</NoncurrentDays><NewerNoncurrentVersions>1</NewerNoncurrentVersions>"));
  EXPECT_FALSE(has_noncurrent_expiration(kListing, "").has_value());
}

TEST(S3Listing, RejectsEveryIncompleteResponse) {
  for (std::size_t size = 0; size < kListing.size(); ++size)
    EXPECT_FALSE(parse_list_page(kListing.substr(0, size), "p/", {})) << size;
  for (const auto& [from, to] : {std::pair("ListBucketResult", "ListAllMyBucketsResult"),
                                 {"IsTruncated", "Other"},
                                 {">next<", "><"},
                                 {">5<", ">-5<"},
                                 {">5<", ">99999999999999999999<"},
                                 {"678Z", "678"},
                                 {"p/c/", "q/c/"}})
    EXPECT_FALSE(parse_list_page(base::replace_all(kListing, from, to), "p/", {})) << to;
  EXPECT_FALSE(parse_list_page(kListing, "p/", {.page_token = "next"}));
  EXPECT_FALSE(parse_list_page(kListing, "p/", {.prefix = "a"}));
}

TEST(S3Xml, RejectsDeepNestingAndDtds) {
  for (const char* level : {"<a>", "<a><!-- </a> -->", "<a b='</a>'>", "<a b='/>'>", "<a><![CDATA[</a>]]>"}) {
    std::string text;
    for (int depth = 0; depth < 100'000; ++depth) text += level;
    EXPECT_FALSE(rest::parse_xml(text)) << level;
  }
  EXPECT_FALSE(rest::parse_xml("<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"));
  EXPECT_EQ(rest::parse_xml("<a>" + rest::escape_xml(" <&> ") + "</a>").value().text, " <&> ");
}

TEST(S3ContentRange, AcceptsOnlyConsistentRanges) {
  EXPECT_EQ(http::parse_content_range("bytes 2-4/5").value().object_bytes, 5);
  for (const char* text : {"", "bytes 2-4/*", "bytes 4-2/5", "bytes 2-5/5", "bytes 0-1/99999999999999999999"})
    EXPECT_FALSE(http::parse_content_range(text)) << text;
}

TEST(S3Errors, MapsResponsesToFaults) {
  const std::pair<rest::ErrorResponse, Fault> cases[] = {
      {{404, "NoSuchKey"}, Fault::kNotFound},
      {{403, "NoSuchKey"}, Fault::kDenied},
      {{404}, Fault::kWrongBucket},
      {{403, "AccessDenied", "", "other"}, Fault::kDenied},
      {{301, "PermanentRedirect"}, Fault::kWrongRegion},
      {{307, "TemporaryRedirect", "", "other"}, Fault::kWrongRegion},
      {{400, "AuthorizationHeaderMalformed", "", "other"}, Fault::kWrongRegion},
      {{400, "AuthorizationHeaderMalformed", "", "own"}, Fault::kWrongCredentials},
      {{302}, Fault::kInvalidRequest},
      {{503, "SlowDown"}, Fault::kThrottled},
      {{429}, Fault::kThrottled},
      {{503}, Fault::kUnavailable},
      {{400, "RequestTimeout"}, Fault::kTimedOut},
      {{403, "QuotaExceeded"}, Fault::kFull},
      {{507}, Fault::kFull},
      {{400, "BadDigest"}, Fault::kCorrupt}};
  for (const auto& [response, fault] : cases)
    EXPECT_EQ(s3_error(response, {.region = "own"}, {}).fault(), fault) << response.status << response.code;
}

TEST(S3Errors, MasksSecretsAndBoundsTheServersText) {
  EXPECT_EQ(rest::describe_response({400, "Bad", "abc, and\n23456789ab%2F"}, {"abc", "", "0123456789ab/cd"}),
            "HTTP 400 Bad: ***, and **********%2F");
  const std::string cut =
      rest::describe_response({400, "", std::string(395, '.') + "0123456789"}, {"0123456789"});
  EXPECT_TRUE(cut.ends_with(".***")) << cut;
}

}  // namespace
}  // namespace penstock::objects::s3::responses_test
