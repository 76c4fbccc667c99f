#include "runtime/proof/head_sender.h"

#include <spdlog/spdlog.h>

#include <set>
#include <utility>

#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "events/proof/witness_signatures.h"

namespace skein {
namespace {

constexpr std::uint32_t kSilenceSeconds = 10;
constexpr long kConflict = 409;  // a witness has seen another head than we think, and says its size
constexpr std::size_t kShownBytes = 200;

bool accepted(const images::HttpReply& reply) { return reply.status >= 200 && reply.status < 300; }

images::HttpRequest post(const std::string& url, std::string body) {
  images::HttpRequest request;
  request.url = url;
  request.method = "POST";
  request.headers = {"Content-Type: text/plain; charset=utf-8"};
  request.body = std::move(body);
  request.allow_http = url.starts_with("http://");
  return request;
}

}  // namespace

HeadSender::HeadSender(const std::vector<std::string>& urls, std::vector<NoteKey> witness_keys, Proof proof)
    : witness_keys_{std::move(witness_keys)}, proof_{std::move(proof)}, fetch_{kSilenceSeconds} {
  for (const std::string& url : urls) receivers_.push_back({url, url.ends_with("/add-checkpoint")});
}

Result<images::HttpReply> HeadSender::ask_witness(const Receiver& receiver, const TreeHead& head,
                                                  const std::string& note) {
  std::string body = "old " + std::to_string(receiver.has) + "\n";
  if (receiver.has > 0 && receiver.has < head.size) {
    const Result<Digests> path = proof_(receiver.has, head.size);
    if (!path) return path.refusal();
    for (const Digest& hash : *path) body += base64({reinterpret_cast<const char*>(hash.data()), hash.size()}) + "\n";
  }
  return fetch_.run(post(receiver.url, body + "\n" + note));
}

Result<void> HeadSender::keep_cosignatures(Receiver& receiver, const std::string& note,
                                           const std::string& answer) const {
  const Result<SignedNote> sent = SignedNote::parse(note);
  if (!sent) return sent.refusal();
  Result<std::vector<std::string>> lines = verified_cosignatures(sent->text, answer, witness_keys_);
  if (!lines) return lines.refusal();
  if (lines->empty() && !std::exchange(receiver.is_unknown, true))
    spdlog::warn("heads: the signature of a witness is not kept: --log-witness-key does not have its key url={}",
                 images::shown_url(receiver.url));
  receiver.lines = *std::move(lines);
  return {};
}

Result<void> HeadSender::send_to(Receiver& receiver, const TreeHead& head, const std::string& note) {
  Result<images::HttpReply> reply =
      receiver.is_witness ? ask_witness(receiver, head, note) : fetch_.run(post(receiver.url, note));
  if (reply && receiver.is_witness && reply->status == kConflict) {
    const auto size = leading_number<std::uint64_t>(reply->body);
    if (size > head.size)
      return Refusal{Errc::conflict, "it has seen a head of " + std::to_string(size) + " records, and this log has " +
                                         std::to_string(head.size)};
    receiver.has = size;
    receiver.lines.clear();
    reply = ask_witness(receiver, head, note);
  }
  if (!reply) return reply.refusal();
  if (accepted(*reply)) return receiver.is_witness ? keep_cosignatures(receiver, note, reply->body) : Result<void>{};
  return Refusal{Errc::unavailable,
                 "it answered " + std::to_string(reply->status) + ": " + reply->body.substr(0, kShownBytes)};
}

bool HeadSender::send(To whom, const TreeHead& head, const std::string& note) {
  bool all = true;
  for (Receiver& receiver : receivers_) {
    if (receiver.is_witness != (whom == To::witnesses) || (receiver.has >= head.size && !receiver.troubled)) continue;
    const Result<void> sent = send_to(receiver, head, note);
    if (sent) receiver.has = head.size;
    all = all && sent;
    if (!sent && !std::exchange(receiver.troubled, true))
      spdlog::error("heads: a signed head was not accepted, trying again url={} error={:?}",
                    images::shown_url(receiver.url), sent.refusal().text);
    if (sent && std::exchange(receiver.troubled, false))
      spdlog::info("heads: signed heads are accepted again url={}", images::shown_url(receiver.url));
  }
  return all;
}

std::string HeadSender::cosignatures(const TreeHead& head) const {
  std::set<std::string> lines;
  for (const Receiver& receiver : receivers_)
    if (receiver.has == head.size) lines.insert(receiver.lines.begin(), receiver.lines.end());
  std::string text;
  for (const std::string& line : lines) text += line;
  return text;
}

}  // namespace skein
