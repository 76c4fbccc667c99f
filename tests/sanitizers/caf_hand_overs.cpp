// Shows ThreadSanitizer how CAF passes messages and actors between threads. Only programs of the tsan kind link this.
//
// Debian's CAF is not instrumented. The sanitizer sees its mutexes, but not its atomic mailboxes and reference counts.
// These functions replace exported ones, and declare only the order that CAF guarantees: a message is sent before it is
// handled, the steps of one actor follow each other, and an object is destroyed after its last use.
#include <sanitizer/tsan_interface.h>

#include <caf/actor_control_block.hpp>
#include <caf/blocking_actor.hpp>
#include <caf/ref_counted.hpp>
#include <caf/scheduled_actor.hpp>
#include <utility>

#include "tests/sanitizers/replaced_function.h"

namespace caf {
namespace {

using skein::replaced_function;

// A step of an actor. Its end is declared before CAF marks the actor as idle, when another thread may resume it.
class ActorStep {
 public:
  explicit ActorStep(scheduled_actor* actor) : actor_{actor} { __tsan_acquire(actor_); }
  ~ActorStep() { __tsan_release(actor_); }
  ActorStep(const ActorStep&) = delete;
  ActorStep& operator=(const ActorStep&) = delete;

 private:
  scheduled_actor* actor_;
};

// The mailbox is acquired only by an actor that ends, and destroys the messages that it has not read.
template <class Actor>
void declare_sent(Actor* receiver, mailbox_element* message) {
  __tsan_release(message);
  __tsan_release(&receiver->mailbox());
}

}  // namespace

void scheduled_actor::enqueue(mailbox_element_ptr ptr, execution_unit* eu) {
  static const auto real = replaced_function<void(scheduled_actor*, mailbox_element_ptr, execution_unit*)>();
  declare_sent(this, ptr.get());
  real(this, std::move(ptr), eu);
}

void scheduled_actor::launch(execution_unit* eu, bool lazy, bool hide) {
  static const auto real = replaced_function<void(scheduled_actor*, execution_unit*, bool, bool)>();
  __tsan_release(this);
  real(this, eu, lazy, hide);
}

bool scheduled_actor::activate(execution_unit* ctx) {
  static const auto real = replaced_function<bool(scheduled_actor*, execution_unit*)>();
  const ActorStep step{this};
  return real(this, ctx);
}

scheduled_actor::activation_result scheduled_actor::reactivate(mailbox_element& x) {
  static const auto real = replaced_function<activation_result(scheduled_actor*, mailbox_element&)>();
  const ActorStep step{this};
  __tsan_acquire(&x);
  return real(this, x);
}

bool scheduled_actor::cleanup(error&& fail_state, execution_unit* host) {
  static const auto real = replaced_function<bool(scheduled_actor*, error&&, execution_unit*)>();
  __tsan_acquire(this);
  __tsan_acquire(&mailbox());
  return real(this, std::move(fail_state), host);
}

void blocking_actor::enqueue(mailbox_element_ptr ptr, execution_unit* eu) {
  static const auto real = replaced_function<void(blocking_actor*, mailbox_element_ptr, execution_unit*)>();
  declare_sent(this, ptr.get());
  real(this, std::move(ptr), eu);
}

intrusive::task_result blocking_actor::mailbox_visitor::operator()(mailbox_element& x) {
  static const auto real = replaced_function<intrusive::task_result(mailbox_visitor*, mailbox_element&)>();
  __tsan_acquire(&x);
  return real(this, x);
}

bool blocking_actor::cleanup(error&& fail_state, execution_unit* host) {
  static const auto real = replaced_function<bool(blocking_actor*, error&&, execution_unit*)>();
  __tsan_acquire(&mailbox());
  return real(this, std::move(fail_state), host);
}

// The reference counts are decremented here, where the sanitizer sees the atomic operation itself.

void ref_counted::deref() const noexcept {
  if (--rc_ == 0) request_deletion(true);
}

void intrusive_ptr_release_weak(actor_control_block* x) {
  if (--x->weak_refs == 0) x->block_dtor(x);
}

void intrusive_ptr_release(actor_control_block* x) {
  if (--x->strong_refs > 0) return;
  x->data_dtor(x->get());
  intrusive_ptr_release_weak(x);  // all strong references together hold one weak reference
}

}  // namespace caf
