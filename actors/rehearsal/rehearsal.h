// Rehearsal: a copy of a cluster that goes on by itself. A leader's own actors lead it, over a log in memory, with
// nodes that only say that they do as they are told. What is asked of its gateway happens there and nowhere else.
//
// Is: the decisions, plans and places that the real cluster would come to. Is not: containers, images, kernels; every
// task starts at once and stays well. Nodes that were down stay down; managers stay who they are. Payloads are not
// copied: secrets have no business here, and configs show kNotCopied. See learn_contents().
// Threads: made and destroyed by one that is no actor's. Errors: see start().
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/gateway.h"
#include "events/base/clock.h"
#include "events/base/rng.h"
#include "events/proto/state.pb.h"

namespace skein {

class Rehearsal {
 public:
  struct Args {
    std::shared_ptr<const Snapshot> state;
    std::string node_id;           // the manager that leads it
    const Clock* clock = nullptr;  // outlives it
    std::function<std::unique_ptr<Rng>()> make_rng;
    std::function<void(const Refusal&)> give_up;  // it cannot go on
  };
  static constexpr const char* kNotCopied = "(not copied into the rehearsal)";

  // Leads when this returns. Refused: `node_id` is no manager of that state.
  static Result<std::unique_ptr<Rehearsal>> start(Args args);
  ~Rehearsal();
  Rehearsal(const Rehearsal&) = delete;
  Rehearsal& operator=(const Rehearsal&) = delete;

  std::shared_ptr<Gateway> gateway() const;

  // Asks the real cluster whether `data` equals the content with this digest of a secret or config.
  using Compare =
      std::function<Result<bool>(bool secret, const File& file, const std::string& content, const std::string& data)>;
  // To be called before `command` is submitted, on any thread that may block. If it updates a file with data that
  // equals a content which was not copied, the copy has that content from then on. Refused: what `compare` says.
  Result<void> learn_contents(const Command& command, const Compare& compare) const;

 private:
  class Impl;
  explicit Rehearsal(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// The leader is about to update a service for a new version of a secret or config: the copy is not at rest yet.
bool has_pending_refresh(const View& view);

}  // namespace skein
