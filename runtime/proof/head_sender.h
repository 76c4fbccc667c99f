// HeadSender: sends signed heads of the log to others, who remember them.
//
// A URL that ends with /add-checkpoint is a witness (C2SP tlog-witness): it also gets the proof that the log has only
// grown since the head that it has seen last. Any other URL is a webhook and gets the head as text.
// A witness answers with its signature, which is kept if it verifies with one of the given keys.
// Only the newest head matters: what could not be sent is replaced by a newer one.
// Threads: one. Errors are logged once for each URL until it accepts a head again.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "events/proof/signed_note.h"
#include "events/store/merkle.h"
#include "runtime/system/http/http_fetch.h"

namespace skein {

class HeadSender {
 public:
  // That the tree of `size` records extends that of `old_size`.
  using Proof = std::function<Result<Digests>(std::uint64_t old_size, std::uint64_t size)>;

  enum class To : unsigned char { witnesses, webhooks };

  HeadSender(const std::vector<std::string>& urls, std::vector<NoteKey> witness_keys, Proof proof);
  // `note`: the signed checkpoint. False: not all of them have it; call again later.
  bool send(To whom, const TreeHead& head, const std::string& note);
  // The witnesses' verified signatures of this head, as lines of a note.
  std::string cosignatures(const TreeHead& head) const;

 private:
  struct Receiver {
    std::string url;
    bool is_witness = false;
    std::uint64_t has = 0;  // size of the last head that it accepted
    bool troubled = false;
    bool is_unknown = false;              // it signs with none of the keys, which has been logged
    std::vector<std::string> lines = {};  // its verified signatures of that head
  };
  Result<void> send_to(Receiver& receiver, const TreeHead& head, const std::string& note);
  Result<images::HttpReply> ask_witness(const Receiver& receiver, const TreeHead& head, const std::string& note);
  Result<void> keep_cosignatures(Receiver& receiver, const std::string& note, const std::string& answer) const;

  std::vector<Receiver> receivers_;
  const std::vector<NoteKey> witness_keys_;
  const Proof proof_;
  images::HttpFetch fetch_;
};

}  // namespace skein
