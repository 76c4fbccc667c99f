#include "tools/skein/client/exec_session.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <iostream>
#include <iterator>
#include <utility>

#include "tools/skein/format/frame_reader.h"

namespace skein::cli {
namespace {

constexpr int kLookMs = 250;  // whether the window has changed

// Raw while it lives, if the process's input is a terminal.
class RawTerminal {
 public:
  explicit RawTerminal(bool wanted) : raw_{wanted && ::tcgetattr(STDIN_FILENO, &before_) == 0} {
    if (!raw_) return;
    termios raw = before_;
    ::cfmakeraw(&raw);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &raw);
  }
  ~RawTerminal() {
    if (raw_) ::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
  }
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

 private:
  termios before_{};
  const bool raw_;
};

// While it lives, what would end this program is kept for the container.
class KeptSignals {
 public:
  explicit KeptSignals(bool wanted) {
    if (!wanted) return;
    struct sigaction keep = {};
    keep.sa_handler = [](int number) { kept_ = number; };
    for (std::size_t i = 0; i < kNumbers.size(); ++i) ::sigaction(kNumbers[i], &keep, &before_[i]);
    wanted_ = true;
  }
  ~KeptSignals() {
    for (std::size_t i = 0; wanted_ && i < kNumbers.size(); ++i) ::sigaction(kNumbers[i], &before_[i], nullptr);
  }
  KeptSignals(const KeptSignals&) = delete;
  KeptSignals& operator=(const KeptSignals&) = delete;
  static int take() {
    const int number = kept_;
    kept_ = 0;
    return number;
  }

 private:
  static constexpr std::array kNumbers{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
  static inline volatile std::sig_atomic_t kept_ = 0;
  std::array<struct sigaction, kNumbers.size()> before_{};
  bool wanted_ = false;
};

class Copying {
 public:
  Copying(Session& session, UniqueFd connection, const StreamsWanted& wanted)
      : session_{session}, connection_{std::move(connection)}, wanted_{wanted}, frames_{session.console} {}

  void run(const std::string& early) {
    show(early);
    bool reads = wanted_.in && &session_.console.in == &std::cin;
    if (wanted_.in && !reads) unsent_.assign(std::istreambuf_iterator<char>{session_.console.in}, {});
    bool sends = wanted_.in;
    std::array<char, 32768> block;
    while (true) {
      keep_size();
      pass_signal();
      reads = send_some() && reads;
      if (!reads && unsent_.empty() && std::exchange(sends, false)) ::shutdown(connection_.get(), SHUT_WR);
      std::array<pollfd, 2> fds{
          {{connection_.get(), static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0},
           {reads && unsent_.empty() ? STDIN_FILENO : -1, POLLIN, 0}}};
      if (::poll(fds.data(), fds.size(), kLookMs) < 0 && errno != EINTR) return;
      if ((fds[0].revents & ~POLLOUT) != 0) {
        const auto count = ::recv(connection_.get(), block.data(), block.size(), 0);
        if (count <= 0) return;
        show({block.data(), static_cast<std::size_t>(count)});
      }
      if (fds[1].revents != 0) {
        const auto count = ::read(STDIN_FILENO, block.data(), block.size());
        reads = count > 0;
        if (reads) unsent_.assign(block.data(), static_cast<std::size_t>(count));
      }
    }
  }

 private:
  void show(std::string_view bytes) {
    if (!wanted_.tty) return frames_.take(bytes);
    session_.console.out.as_it_is(bytes).flush();
  }
  // It must not block: the far end may take input only after its output was read. False: it takes no more.
  bool send_some() {
    if (unsent_.empty()) return true;
    const auto count = ::send(connection_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return true;
    unsent_.erase(0, count < 0 ? unsent_.size() : static_cast<std::size_t>(count));
    return count >= 0;
  }
  void pass_signal() {
    if (const int number = KeptSignals::take(); number != 0)
      (void)session_.engine().post(fmt::format("{}{}", wanted_.signal_path, number));
  }
  void keep_size() {
    winsize now{};
    if (wanted_.resize_path.empty() || ::ioctl(STDIN_FILENO, TIOCGWINSZ, &now) != 0) return;
    if (now.ws_row == size_.ws_row && now.ws_col == size_.ws_col) return;
    size_ = now;
    (void)session_.engine().post(fmt::format("{}?h={}&w={}", wanted_.resize_path, now.ws_row, now.ws_col));
  }

  Session& session_;
  const UniqueFd connection_;
  const StreamsWanted& wanted_;
  FrameReader frames_;
  winsize size_{};
  std::string unsent_;
};

}  // namespace

Result<void> copy_streams(Session& session, const std::string& path, const Json& body, const StreamsWanted& wanted) {
  std::string early;
  auto connection = session.engine().upgrade(path, body, early);
  if (!connection) return connection.refusal();
  if (wanted.begin)
    if (auto begun = wanted.begin(); !begun) return begun;
  const RawTerminal raw{wanted.tty && wanted.in};
  const KeptSignals signals{!wanted.signal_path.empty()};
  Copying{session, std::move(*connection), wanted}.run(early);
  return {};
}

}  // namespace skein::cli
