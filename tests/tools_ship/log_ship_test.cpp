// `skein log ship`: every event arrives, whatever happens on the way, and a second start goes on where the first ended.
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "events/base/files.h"
#include "runtime/http/listener.h"
#include "tests/runtime/control/control_fixture.h"
#include "tests/runtime/event_stream/stream_asker.h"
#include "tools/skein/ship/http_body.h"
#include "tools/skein/ship/ship_cursor.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

Event removal() {
  Event event = event_about(kGlobal);
  event.mutable_service_removed();
  return event;
}

std::vector<std::string> positions_in(const std::string& text) {
  std::vector<std::string> out;
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);) out.push_back(nlohmann::json::parse(line).at("position"));
  return out;
}

class LogShip : public ControlFixture {
 protected:
  LogShip() {
    stop();  // and start again with the stream
    http_ = std::make_unique<HttpServer>(HttpServer::Options{.rules = {.answer = asker_.answer(), .headers = {}}});
    auto server = ControlServer::start(
        {path_, [this] { return world_.gateway; }, world_.node, world_.node, world_.containers, *http_, world_.rng});
    CHECK(server);
    server_ = std::move(*server);
  }
  ~LogShip() override { stop(); }  // before the stream

  Ran ship(const std::string& destination, std::vector<std::string> more = {}) {
    std::vector<std::string> arguments{"log", "ship", destination, "--once", "--cursor", directory_.file("cursor")};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return skein(arguments);
  }
  std::vector<std::string> all_positions() { return positions_in(asker_.text("/skein/v2/log")); }
  const std::string file_ = directory_.file("events.json");
  StreamAsker asker_{world_};
};

TEST_F(LogShip, AFileHasEachEventOnce) {
  EXPECT_EQ(ship(file_).code, 0);
  EXPECT_EQ(positions_in(read_text(file_)), all_positions());
  EXPECT_EQ(ship(file_).code, 0);
  EXPECT_EQ(positions_in(read_text(file_)), all_positions()) << "nothing is new";
  world_.gateway->append(removal());
  std::filesystem::remove(directory_.file("cursor"));  // as if it had been ended before it could note its place
  std::ofstream{file_, std::ios::app} << R"({"schema":2,"posi)";
  const Ran ran = ship(file_);
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_EQ(positions_in(read_text(file_)), all_positions()) << "the torn line is gone";
}

TEST_F(LogShip, ANewCursorAddsTheEventsThatAFileLacks) {
  world_.gateway->append(removal());
  EXPECT_EQ(ship(file_, {"--filter", "type=ServiceRemoved"}).code, 0);
  std::filesystem::remove(directory_.file("cursor"));
  EXPECT_EQ(ship(file_, {"--from", "1"}).code, 0);
  EXPECT_THAT(positions_in(read_text(file_)), testing::UnorderedElementsAreArray(all_positions()));
}

TEST_F(LogShip, ASharedFileHasEachEventOnceAfterACrash) {
  EXPECT_EQ(ship(file_, {"--filter", "type=ServiceRemoved"}).code, 0);
  const std::string before_crash = read_text(directory_.file("cursor"));
  world_.gateway->append(removal());
  EXPECT_EQ(ship(file_, {"--filter", "type=ServiceRemoved"}).code, 0);
  std::ofstream{directory_.file("cursor")} << before_crash;
  std::ofstream{file_, std::ios::app} << asker_.text("/skein/v2/log?to=1");  // of a shipper that is behind
  std::vector<std::string> expected = positions_in(read_text(file_));
  world_.gateway->append(removal());
  expected.push_back(all_positions().back());
  EXPECT_EQ(ship(file_, {"--filter", "type=ServiceRemoved"}).code, 0);
  EXPECT_EQ(positions_in(read_text(file_)), expected);
}

TEST_F(LogShip, ATornLineIsCompletedBeforeRotation) {
  EXPECT_EQ(ship(file_).code, 0);
  const std::string whole = read_text(file_);
  for (const std::size_t missing : {std::size_t{1}, std::size_t{50}}) {
    std::filesystem::remove(directory_.file("cursor"));
    std::filesystem::resize_file(file_, whole.size() - missing);
    EXPECT_EQ(ship(file_, {"--rotate-size", "100"}).code, 0);
    EXPECT_EQ(read_text(file_), whole);
  }
}

TEST_F(LogShip, ForeignTextInAFileIsKept) {
  for (const char* text : {"one\ntwo", R"({"mine":1})", "{\"data\":1,\"position\":2}\nend"}) {
    std::filesystem::remove(directory_.file("cursor"));
    std::ofstream{file_} << text;
    EXPECT_EQ(ship(file_).code, 0);
    const std::string start = std::string{text} + "\n";
    ASSERT_THAT(read_text(file_), StartsWith(start));
    EXPECT_EQ(positions_in(read_text(file_).substr(start.size())), all_positions());
  }
}

TEST_F(LogShip, AnIgnoredFromIsReported) {
  EXPECT_EQ(ship(file_, {"--from", "1"}).err, "");
  const Ran ran = ship(file_, {"--from", "1", "--filter", "type=ServiceRemoved"});
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.err, HasSubstr("--from is ignored"));
}

TEST_F(LogShip, AFilterOrBeginningThatMatchesNothingYetIsReported) {
  const Ran ran = ship(file_, {"--from", "99999", "--filter", "service=wbe"});
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.err, HasSubstr("WARNING: no event in the log matches service=wbe"));
  EXPECT_THAT(ran.err, HasSubstr("the records before 99999 will not be shipped"));
}

TEST_F(LogShip, DefaultCursorsDifferAndHoldNoToken) {
  const auto name = [](const std::string& destination, const std::vector<std::string>& filters = {}) {
    cli::ShipFlags flags;
    flags.sink.destination = destination;
    flags.filters = filters;
    return cli::default_cursor(flags);
  };
  EXPECT_NE(name("https://h/a/b"), name("https://h/a-b"));
  EXPECT_NE(name("/a", {"type=A"}), name("/a", {"type=B"}));
  EXPECT_EQ(name("/a", {"type=A", "type=B"}), name("/a", {"type=B", "type=A"}));
  EXPECT_THAT(name("https://h/TOKEN?key=TOKEN"), Not(HasSubstr("TOKEN")));
  EXPECT_EQ(cli::shared_default_cursor("https://h/a?b=c"), "/var/lib/skein-ship/https-h-a-b-c.json");
}

TEST_F(LogShip, EachCommandInheritsASharedCursor) {
  std::ofstream{directory_.file("shared")} << R"({"position":"3.1","record":3,"digest":"ab"})";
  for (const char* name : {"first", "second"}) {
    EXPECT_TRUE(cli::ShipCursor::open(directory_.file(name))->inherit(directory_.file("shared")));
    const auto cursor = cli::ShipCursor::open(directory_.file(name));
    EXPECT_EQ(cursor->position(), "3.1");
    EXPECT_EQ(cursor->mark().digest, "ab");
  }
}

TEST_F(LogShip, AFileIsRotatedAndOldOnesGo) {
  for (int i = 0; i < 5; ++i) {
    world_.gateway->append(removal());
    EXPECT_EQ(ship(file_, {"--rotate-size", "100", "--keep", "2"}).code, 0);
  }
  const auto all = all_positions();
  EXPECT_THAT(positions_in(read_text(file_)), ElementsAre(all[all.size() - 1]));
  EXPECT_THAT(positions_in(read_text(file_ + ".1")), ElementsAre(all[all.size() - 2]));
  EXPECT_THAT(positions_in(read_text(file_ + ".2")), ElementsAre(all[all.size() - 3]));
  EXPECT_FALSE(std::filesystem::exists(file_ + ".3"));
}

TEST_F(LogShip, ALogThatWasReplacedIsNoticed) {
  EXPECT_EQ(ship(file_).code, 0);
  std::ofstream{directory_.file("cursor")} << R"({"position":"3.1","record":3,"digest":"ab"})";
  const Ran ran = ship(file_);
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("the log is not the one that was read before: record 3 differs"));
}

TEST_F(LogShip, AFileOfAnotherLogIsNotContinued) {
  const std::string text = R"({"position":"3.1","index":3,"digest":"ab"})" + std::string{"\n"};
  std::ofstream{file_} << text;
  const Ran ran = ship(file_, {"--from", "1"});
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("ship it to a new file"));
  EXPECT_EQ(read_text(file_), text);
}

TEST_F(LogShip, WhatMakesNoSenseIsRefused) {
  for (const char* wrong : {"events.json", "ftp://x/", "syslog+tcp://x", "https://user:word@x/"})
    EXPECT_EQ(ship(wrong).code, 125) << wrong;
  EXPECT_EQ(ship(file_, {"--filter", "type=Nope"}).code, 125);
  EXPECT_EQ(ship(file_, {"--header-file", "/none"}).code, 0) << "of HTTP alone";
}

// A receiver on a port of its own. Events may come in several requests.
class ShipByHttp : public LogShip {
 protected:
  struct Received {
    std::string body, type, authorization, id, signed_at, signature;
  };
  ShipByHttp()
      : receiver_{{.rules = {.answer = [this](Request& request) { return take(request); }, .headers = {}}}},
        fd_{*listen_loopback("localhost", 0)},
        url_{"http://localhost:" + std::to_string(*port_of(fd_)) + "/in"} {
    receiver_.accept_on(fd_);
  }
  Ran ship(const std::string& destination, std::vector<std::string> more = {}) {
    ++hand_overs_;
    Ran ran = LogShip::ship(destination, std::move(more));
    ++hand_overs_;
    return ran;
  }
  Response take(Request& request) {
    ++hand_overs_;
    Response response = answer(request);
    ++hand_overs_;
    return response;
  }
  Response answer(Request& request) {
    const std::string body = *request.whole_body();
    if (refusals_ > 0) {
      --refusals_;
      return plain_response(status_, refusal_);
    }
    received_.push_back({body, request.header("Content-Type"), request.header("Authorization"),
                         request.header("webhook-id"), request.header("webhook-timestamp"),
                         request.header("webhook-signature")});
    return plain_response(200, bulk_item_.empty() ? answer_ : bulk_result(body));
  }
  std::string bulk_result(const std::string& body) const {
    std::string items = bulk_item_;
    for (auto lines = std::ranges::count(body, '\n'); lines > 2; lines -= 2) items += "," + bulk_item_;
    return R"({"errors":true,"items":[)" + items + "]}";
  }
  std::string text() const {
    std::string out;
    for (const Received& each : received_) out += each.body;
    return out;
  }
  std::atomic<int> hand_overs_ = 0;  // ThreadSanitizer does not see the order that the socket gives
  int refusals_ = 0, status_ = 503;
  std::string answer_ = "{}", refusal_ = "not yet";
  std::string bulk_item_;  // not empty: the answer has it for each event
  std::vector<Received> received_;
  HttpServer receiver_;
  const int fd_;
  const std::string url_;
};

TEST_F(ShipByHttp, AWebhookGetsSignedEventsAfterItsTroubleIsOver) {
  refusals_ = 3;
  std::ofstream{directory_.file("secret")} << "\uFEFFwhsec_c2Vzc2FtZQ==\r\n";  // as Windows saves them
  std::ofstream{directory_.file("headers")} << "\uFEFFAuthorization: Bearer open\r\nX-Other: 1\n";
  const Ran ran = ship(url_, {"--secret-file", directory_.file("secret"), "--header-file", directory_.file("headers")});
  EXPECT_EQ(ran.code, 0) << ran.err;
  EXPECT_THAT(ran.err, HasSubstr("answered 503: not yet\nTrying again until it succeeds.\nShipping goes on."));
  EXPECT_EQ(positions_in(text()), all_positions());
  EXPECT_THAT(received_.front().id, StartsWith("skein_1.1_"));
  for (const Received& each : received_) {
    EXPECT_EQ(each.authorization, "Bearer open");
    EXPECT_EQ(each.signature, cli::webhook_signature("sessame", each.id, std::stoll(each.signed_at), each.body));
  }
}

TEST_F(ShipByHttp, ARefusalEndsItWithNothingLost) {
  refusals_ = 1;
  status_ = 400;
  const Ran ran = ship(url_);
  EXPECT_EQ(ran.code, 1);
  EXPECT_THAT(ran.err, HasSubstr("answered 400: not yet"));
  EXPECT_EQ(ship(url_).code, 0);
  EXPECT_EQ(positions_in(text()), all_positions());
}

TEST_F(ShipByHttp, EventsThatLokiHasBlockedAreSentAgain) {
  refusals_ = 1;
  status_ = 260;
  EXPECT_THAT(ship("loki+" + url_).err, HasSubstr("answered 260: not yet"));
  EXPECT_THAT(text(), HasSubstr(R"(\"position\":\"1.1\")"));
}

TEST_F(ShipByHttp, CloudEventsComeAsABatch) {
  EXPECT_EQ(ship(url_, {"--format", "cloudevents"}).code, 0);
  std::size_t events = 0;
  for (const Received& each : received_) {
    EXPECT_EQ(each.type, "application/cloudevents-batch+json");
    events += nlohmann::json::parse(each.body).size();
  }
  EXPECT_EQ(events, all_positions().size());
}

TEST_F(ShipByHttp, LokiGetsStreamsWithTimesInNanoseconds) {
  EXPECT_EQ(ship("loki+" + url_).code, 0);
  std::size_t lines = 0;
  for (const Received& each : received_) {
    const auto body = nlohmann::json::parse(each.body);
    for (const auto& stream : body.at("streams")) {
      EXPECT_EQ(stream.at("stream").at("job"), "skein");
      lines += stream.at("values").size();
      EXPECT_THAT(stream.at("values")[0][0].get<std::string>(), SizeIs(19));
    }
  }
  EXPECT_EQ(lines, all_positions().size());
}

TEST_F(ShipByHttp, ElasticsearchGetsDocumentsThatItTakesOnce) {
  bulk_item_ = R"({"create":{"_id":"1.1","status":409}})";  // it has that one already
  EXPECT_EQ(ship("elasticsearch+" + url_).code, 0);
  EXPECT_THAT(text(), StartsWith("{\"create\":{\"_id\":\"1.1-"));
  EXPECT_THAT(text(), HasSubstr("\"}}\n{\"@timestamp\":\""));
  world_.gateway->append(removal());
  bulk_item_ = R"({"create":{"_id":"9.1","status":400,"error":{"reason":"mapping"}}})";
  EXPECT_THAT(ship("elasticsearch+" + url_).err, HasSubstr("event 9.1: {\"reason\":\"mapping\"}"));
}

TEST_F(ShipByHttp, OnlyABulkResultCountsAsStored) {
  for (const char* body : {"", "{}", "[]", R"({"errors":false,"items":[]})", R"({"items":[1]})",
                           R"({"items":[{"create":{}}]})", R"({"items":[{"create":{"status":"201"}}]})"})
    EXPECT_FALSE(cli::check_answer(cli::Receiver::elasticsearch, body, 1)) << body;
  EXPECT_TRUE(cli::check_answer(cli::Receiver::elasticsearch, R"({"errors":false})", 1));
  EXPECT_FALSE(cli::check_answer(cli::Receiver::loki, "<html>", 1));
  EXPECT_FALSE(cli::check_answer(cli::Receiver::splunk, "<html>", 1));
  refusals_ = 1;
  status_ = 200;
  refusal_ = "<html>login</html>";
  bulk_item_ = R"({"create":{"status":201}})";
  const Ran ran = ship("elasticsearch+" + url_);
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.err, HasSubstr("answered 200: the body is not a result of the Bulk API"));
  EXPECT_THAT(text(), StartsWith("{\"create\":{\"_id\":\"1.1-"));
}

TEST_F(ShipByHttp, ARedirectIsNamedAndRetried) {
  refusals_ = 1;
  status_ = 302;
  const Ran ran = ship(url_);
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.err, HasSubstr("answered 302: a redirect"));
  EXPECT_EQ(positions_in(text()), all_positions());
}

TEST_F(ShipByHttp, ErrorsDoNotShowThePathOfAWebhook) {
  refusals_ = 1;
  status_ = 404;
  refusal_ = R"(Cannot POST /in/SECRET-TOKEN {"path":"\/in\/SECRET-TOKEN"})";
  for (const std::string& start : {url_, "x" + url_, "htp" + url_.substr(4), "http://a:b@" + url_.substr(7)}) {
    const Ran ran = ship(start + "/SECRET-TOKEN");
    EXPECT_NE(ran.code, 0);
    EXPECT_THAT(ran.err, Not(HasSubstr("SECRET")));
  }
  refusals_ = 1;
  refusal_ = std::string(std::size_t{9} << 20, 'x');  // an error of the HTTP client
  EXPECT_THAT(ship(url_ + "/SECRET-TOKEN").err, testing::AllOf(HasSubstr("too large"), Not(HasSubstr("SECRET"))));
}

TEST_F(ShipByHttp, SplunkGetsEventsWithTheirTime) {
  EXPECT_EQ(ship("splunk+" + url_).code, 0);
  const auto first = nlohmann::json::parse(text().substr(0, text().find('\n')));
  EXPECT_EQ(first.at("event").at("position"), "1.1");
  EXPECT_THAT(first.at("time").get<std::string>(), HasSubstr("."));
}

TEST_F(LogShip, SyslogOnThisMachineGetsOneMessageAnEvent) {
  const std::string path = directory_.file("log");
  const UniqueFd daemon{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(daemon.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  std::size_t received = 0;
  const std::size_t wanted = all_positions().size();
  std::thread reader{[&] {
    std::string message(100000, '\0');
    for (; received < wanted; ++received) {
      const auto size = ::recv(daemon.get(), message.data(), message.size(), 0);
      EXPECT_THAT(message.substr(0, static_cast<std::size_t>(size)), StartsWith("<110>skein: {\"schema\":2,"));
    }
  }};
  EXPECT_EQ(ship("syslog:" + path).code, 0);
  reader.join();
  EXPECT_EQ(received, wanted);
}

TEST_F(LogShip, SyslogByTcpIsFramedByLength) {
  const UniqueFd listening{*listen_loopback("localhost", 0)};
  std::string received;
  std::thread reader{[&] {
    RawClient client{::accept(listening.get(), nullptr, nullptr)};
    received = client.hear_all();
  }};
  EXPECT_EQ(ship("syslog+tcp://localhost:" + std::to_string(*port_of(listening.get()))).code, 0);
  reader.join();
  std::size_t messages = 0;
  for (std::size_t at = 0; at < received.size(); ++messages) {
    const std::size_t blank = received.find(' ', at);
    const std::size_t size = std::stoul(received.substr(at, blank - at));
    EXPECT_EQ(received.substr(blank + 1, 7), "<110>1 ");
    at = blank + 1 + size;
  }
  EXPECT_EQ(messages, all_positions().size());
}

}  // namespace
}  // namespace skein
