// PathMtu: finds the largest packet that one path carries, by probes of several sizes. Pure; times are steady.
//
// A measurement tries the full size three times. Only if none arrives, it tries all smaller sizes, three times too.
#pragma once
#include <cstdint>
#include <vector>

namespace skein::plan {

class PathMtu {
 public:
  static constexpr std::uint32_t kSmallest = 576;  // other probes are smaller

  // The sizes to send at this tick. Call it only while the path answers. `pause_ns` is between two measurements.
  std::vector<std::uint32_t> tick(std::uint32_t full, std::int64_t patience_ns, std::int64_t pause_ns,
                                  std::int64_t now_ns);
  void arrived(std::uint32_t size);
  void interrupt() { stage_ = Stage::idle; }      // the path is silent, which says nothing about sizes
  std::uint32_t limit() const { return limit_; }  // 0: none was found below the full size

 private:
  enum class Stage : std::uint8_t { idle, full, smaller };
  void begin(Stage stage, std::int64_t now_ns);

  Stage stage_ = Stage::idle;
  int tries_ = 0;
  std::int64_t sent_ns_ = 0, next_ns_ = 0;
  std::uint32_t largest_ = 0;  // that has arrived in this measurement
  std::uint32_t limit_ = 0;
};

}  // namespace skein::plan
