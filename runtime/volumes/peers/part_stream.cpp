#include "runtime/volumes/peers/part_stream.h"

#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <sys/eventfd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <future>
#include <optional>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/attempts/caught.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

constexpr int kJoinTickMs = 100;
constexpr int kLastErrorsMs = 1000;
constexpr std::chrono::milliseconds kBytesPeriod{500};
constexpr off_t kErrorBytesMax = 16 << 20;
constexpr std::size_t kErrorTextMax = 600;

// The beginning of a program's errors, as one line of ASCII: it has names of files, and must be valid UTF-8.
std::string error_excerpt(const std::string& errors) {
  std::string line;
  for (const char c : errors.substr(0, std::min(kErrorTextMax, errors.find_last_not_of('\n') + 1))) {
    if (c == '\n')
      line += "; ";
    else
      line += c >= ' ' && c <= '~' ? c : '?';
  }
  return line;
}

class ProgramJoin {
 public:
  ProgramJoin(PartStream& stream, const TransferProgram& program) : stream_{stream}, program_{program} {}
  ProgramJoin(const ProgramJoin&) = delete;
  ProgramJoin& operator=(const ProgramJoin&) = delete;
  ~ProgramJoin() { reap(); }

  Result<void> start();
  JoinedEnd run(const Wakeup& stopped);

 private:
  using Step = PartStream::Step;
  using Joined = TransferProgram::Joined;
  using Steady = std::chrono::steady_clock;

  std::string name() const { return program_.process.argv[0].substr(program_.process.argv[0].rfind('/') + 1); }
  bool can_write() const { return stream_.writing != Step::pending; }
  std::string errors() const;
  Result<void> start_function(UniqueFd socket);
  void reap();
  void deliver();
  void forward();
  Result<void> judge() const;
  Result<void> supervise();
  bool wait(const Wakeup& stopped);
  JoinedEnd cut();

  PartStream& stream_;
  const TransferProgram& program_;
  UniqueFd socket_, errors_, process_;
  pid_t pid_ = 0;
  std::optional<WorkPool> thread_;  // of a function; `process_` is then signalled at its end
  std::future<int> function_code_;
  std::optional<int> code_;
  std::size_t delivered_ = 0;  // of the incoming part
  std::uint64_t sent_ = 0;
  bool is_input_full_ = false, has_lost_input_ = false, has_output_ended_ = false, has_peer_ended_ = false;
  Steady::time_point moved_at_ = Steady::now(), reported_at_ = Steady::now();
};

Result<void> ProgramJoin::start() {
  const auto failed = [this] { return Refusal{Errc::fault, "cannot start " + name() + ": " + std::strerror(errno)}; };
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return failed();
  socket_.reset(ends[0]);
  UniqueFd other{ends[1]};
  errors_.reset(::memfd_create("errors", MFD_CLOEXEC));
  if (!errors_) return failed();
  has_output_ended_ = program_.joined == Joined::input;
  if (program_.function) return start_function(std::move(other));
  ProcessSpec spec = program_.process;
  spec.err_fd = errors_.get();
  if (program_.joined == Joined::descriptor_3) spec.sync_fd = other.get();
  if (program_.joined == Joined::input || program_.joined == Joined::both) spec.in_fd = other.get();
  if (program_.joined == Joined::output || program_.joined == Joined::both) spec.out_fd = other.get();
  const Result<pid_t> pid = spawn(spec);
  if (!pid) return pid.refusal();
  pid_ = *pid;
  process_.reset(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
  if (!process_) return failed();
  return {};
}

Result<void> ProgramJoin::start_function(UniqueFd socket) {
  process_.reset(::eventfd(0, EFD_CLOEXEC));
  if (!process_) return Refusal{Errc::fault, "cannot start " + name() + ": " + std::strerror(errno)};
  const auto code = std::make_shared<std::promise<int>>();
  function_code_ = code->get_future();
  thread_.emplace(1).post([this, code, socket = std::make_shared<UniqueFd>(std::move(socket))] {
    const Result<void> result = caught([&] { return program_.function(socket->get()); });
    if (!result) write_all(errors_.get(), result.refusal().text);
    socket->reset();
    code->set_value(result ? 0 : 1);
    ::eventfd_write(process_.get(), 1);
  });
  return {};
}

// The program leads a process group, whose id is not used again before it has been waited for.
void ProgramJoin::reap() {
  if (function_code_.valid()) {
    if (function_code_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
      ::shutdown(socket_.get(), SHUT_RDWR);
    code_ = function_code_.get();
    thread_.reset();
    process_.reset();
  }
  if (pid_ == 0) return;
  ::kill(-pid_, SIGKILL);
  code_ = wait_for(std::exchange(pid_, 0));
  process_.reset();
}

std::string ProgramJoin::errors() const {
  ::lseek(errors_.get(), 0, SEEK_SET);
  return read_all(errors_.get()).value_or("its errors cannot be read");
}

void ProgramJoin::deliver() {
  is_input_full_ = false;
  if (stream_.reading == Step::idle) stream_.read();
  if (stream_.reading != Step::done) return;
  const std::string& data = stream_.incoming.data();
  if (stream_.incoming.has_data() && data.empty()) {
    has_peer_ended_ = true;
    ::shutdown(socket_.get(), SHUT_WR);
  }
  if (program_.on_input) program_.on_input(data);
  while (delivered_ < data.size() && program_.joined != Joined::output) {
    const ssize_t count =
        ::send(socket_.get(), data.data() + delivered_, data.size() - delivered_, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0) {
      is_input_full_ = errno == EAGAIN || errno == EINTR;
      if (is_input_full_) return;
      has_lost_input_ = true;
      break;
    }
    delivered_ += static_cast<std::size_t>(count);
    moved_at_ = Steady::now();
  }
  delivered_ = 0;
  stream_.read();
}

// After a failed write the output is dropped: the next read tells how the stream has ended.
void ProgramJoin::forward() {
  if (has_output_ended_ || !can_write()) return;
  int waiting = 0;
  ::ioctl(socket_.get(), FIONREAD, &waiting);
  std::string& data = *stream_.outgoing.mutable_data();
  data.resize(static_cast<std::size_t>(std::clamp(waiting, 4096, kPartBytes)));
  const ssize_t count = ::recv(socket_.get(), data.data(), data.size(), MSG_DONTWAIT);
  if (count <= 0) {
    has_output_ended_ = count == 0 || errno == ECONNRESET;
    return;
  }
  data.resize(static_cast<std::size_t>(count));
  if (program_.filter) data = program_.filter(data);
  sent_ += data.size();
  moved_at_ = Steady::now();
  if (stream_.writing != Step::failed && !data.empty()) stream_.write();
}

Result<void> ProgramJoin::judge() const {
  const int code = code_.value_or(-1);
  const std::string text = errors();
  if (program_.has_succeeded ? program_.has_succeeded(code, text) : code == 0) return {};
  return Refusal{Errc::fault, name() + " failed" + (code == 0 ? "" : " with exit code " + std::to_string(code)) +
                                  (text.empty() ? "" : ": " + error_excerpt(text))};
}

Result<void> ProgramJoin::supervise() {
  const Steady::time_point now = Steady::now();
  if (program_.on_bytes && now - reported_at_ >= kBytesPeriod) {
    reported_at_ = now;
    program_.on_bytes(sent_);
  }
  if (now - moved_at_ > program_.idle_max)
    return Refusal{Errc::unavailable, "the transfer by " + name() + " has stalled: no data has passed for " +
                                          std::to_string(program_.idle_max.count() / 1000) + " s"};
  if (struct stat file = {}; ::fstat(errors_.get(), &file) == 0 && file.st_size > kErrorBytesMax) {
    reap();
    return Refusal{Errc::fault, name() + " reports too many errors: " + error_excerpt(errors())};
  }
  return program_.check ? program_.check() : Result<void>{};
}

bool ProgramJoin::wait(const Wakeup& stopped) {
  const auto events =
      static_cast<short>((is_input_full_ ? POLLOUT : 0) | (!has_output_ended_ && can_write() ? POLLIN : 0));
  std::array<pollfd, 4> waits{{{stopped.fd(), POLLIN, 0},
                               {process_.get(), POLLIN, 0},
                               {stream_.changed.fd(), POLLIN, 0},
                               {events == 0 ? -1 : socket_.get(), events, 0}}};
  ::poll(waits.data(), waits.size(), kJoinTickMs);
  if (waits[1].revents != 0) reap();
  if (waits[2].revents != 0) stream_.changed.clear();
  return waits[0].revents == 0;
}

// The other program may have sent the reason, which this one prints. A program that only reads is killed first, so that
// it does not take the cut for the end of its input.
JoinedEnd ProgramJoin::cut() {
  JoinedEnd end{Refusal{Errc::unavailable, "the connection has ended during the transfer"}, true};
  if (program_.joined != Joined::descriptor_3) return end;
  ::shutdown(socket_.get(), SHUT_RDWR);
  pollfd ended{process_.get(), POLLIN, 0};
  if (process_) ::poll(&ended, 1, kLastErrorsMs);
  reap();
  end.errors = error_excerpt(errors());
  return end;
}

JoinedEnd ProgramJoin::run(const Wakeup& stopped) {
  for (bool has_sent_end = false;;) {
    deliver();
    forward();
    if (code_ && has_output_ended_ && can_write() && !has_sent_end) {
      if (Result<void> ended = judge(); !ended) return {ended};
      stream_.outgoing.set_data("");
      if (stream_.writing != Step::failed) stream_.write();
      has_sent_end = true;
    }
    if (has_sent_end && has_lost_input_ && program_.joined == Joined::input)
      return {Refusal{Errc::fault, name() + " has ended before the end of the data"}};
    if (has_sent_end && has_peer_ended_) return {};
    if (stream_.reading == Step::failed || stream_.is_cancelled) return cut();
    if (Result<void> fine = supervise(); !fine) return {fine};
    if (!wait(stopped)) return {Refusal{Errc::unavailable, "the transfer was stopped"}};
  }
}

}  // namespace

bool PartStream::wait(const Wakeup& stopped, std::chrono::steady_clock::time_point deadline) const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  std::array<pollfd, 2> waits{{{stopped.fd(), POLLIN, 0}, {changed.fd(), POLLIN, 0}}};
  if (left.count() <= 0) return false;
  ::poll(waits.data(), waits.size(), static_cast<int>(std::min<std::int64_t>(left.count(), 1000)));
  changed.clear();
  return waits[0].revents == 0;
}

JoinedEnd join_program(PartStream& stream, const TransferProgram& program, const Wakeup& stopped) {
  ProgramJoin join{stream, program};
  if (Result<void> started = join.start(); !started) return {started};
  return join.run(stopped);
}

}  // namespace skein
