// ImageRecorder: logs the images that nodes report for their tasks, unless the log already says so
// (events/domain/image_runs.h).
//
// Its proposal reaches the log before the task's own decision does, so a task never runs in the log without its image.
// Part of the leadership actor; used on its thread only. A proposal that the log refuses is not repeated: the task's
// report is refused too, and comes again with the image.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "actors/base/node_messages.h"
#include "actors/leader/command_parts.h"

namespace skein {

class ImageRecorder {
 public:
  ImageRecorder(CommandParts parts, const std::vector<ServiceImages>& logged);

  void on_image_seen(const ImageSeen& seen);  // REQUIRES: the service exists
  void on_result(const ProposalResult& result);
  TaskForNode with_adopted_image(TaskForNode item) const;
  void service_gone(const std::string& id) { known_.erase(id); }

 private:
  const CommandParts parts_;
  std::map<std::string, ServiceImages, std::less<>> known_;  // by service: what is logged or proposed
  std::map<std::uint64_t, std::string> proposed_;            // service ids, by ticket
};

}  // namespace skein
