// One thread that waits for many sockets and timers, and does what is to be done for each in turn.
//
// Everything runs on its thread and must not block. post() may be called from any thread, all else from the loop's own
// (or before the first post). A handler may forget any socket, its own included. The thread lives in the network
// namespace of the thread that made it. Over epoll(7).
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace skein::mesh {

class EventLoop {
 public:
  using Work = std::function<void()>;
  using Handler = std::function<void(std::uint32_t events)>;  // EPOLLIN ...
  using Timer = std::pair<std::chrono::steady_clock::time_point, std::uint64_t>;

  EventLoop();
  ~EventLoop();  // what was posted before is still done
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void post(Work work);
  // Returns when the work is done. With post(), the loop may first handle a packet that arrives after the call.
  // Any thread but the loop's.
  void post_and_wait(const Work& work);
  void watch(int socket, std::uint32_t events, Handler handler);  // replaces what the socket was watched for
  void forget(int socket);                                        // and closes it
  Timer after(std::chrono::milliseconds pause, Work work);
  void cancel(const Timer& timer);  // does nothing if the timer has run
  // Whether the caller runs on the loop's thread. Any thread may ask.
  bool is_current() const { return std::this_thread::get_id() == thread_.get_id(); }

 private:
  using Clock = std::chrono::steady_clock;
  void run();
  void do_posted();
  void do_due();
  int pause_ms() const;

  int epoll_ = -1;
  int wake_ = -1;
  std::map<int, std::shared_ptr<Handler>> handlers_;
  std::map<Timer, Work> timers_;
  std::uint64_t timers_made_ = 0;
  std::mutex mutex_;
  std::vector<Work> posted_;
  bool stopping_ = false;
  std::thread thread_;  // last: uses all of the above
};

}  // namespace skein::mesh
