// EcsApi: calls of one region's API: signed, repeated while the provider is busy or out of reach, read page by page.
//
// A call that is throttled, fails on the provider's side or gets no answer is sent again, with growing pauses. So an
// action that creates something must have a ClientToken among its parameters: the provider then gives the same object
// for each repetition. Other actions may be told that their work is done already (failed_precondition, not_found):
// callers look at the object's state again. Errors: ecs_error.h; unavailable: time is over, with the last reason.
// Threads: one object per thread.
#pragma once
#include <chrono>
#include <functional>
#include <initializer_list>
#include <string>

#include "events/base/clock.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/machine/ecs/ecs_signature.h"

namespace skein::cli {

struct EcsAccess {
  std::string key_id, secret;
  std::string token{};  // of temporary keys
};

struct EcsService {
  std::string url;  // without a path
  std::string version;
  std::string region;
  std::string other_version{};  // for actions that the endpoint does not have in `version`; empty: none
};

struct EcsReply {
  long status = 0;
  std::string body;
};

// What an EcsApi needs of the program around it.
struct EcsSurroundings {
  std::function<Result<EcsReply>(const std::string& url)> get;  // one exchange; unavailable: no whole answer
  std::function<WallTime()> now;
  std::function<void(std::chrono::milliseconds)> pause;
  std::function<void(const std::string& reason)> wait_note;  // why the answer takes time
  std::function<bool()> interrupted;                         // the user does not want to wait any longer
};
std::function<Result<EcsReply>(const std::string& url)> ecs_exchange();  // by libcurl

class EcsApi {
 public:
  EcsApi(EcsService service, EcsAccess access, EcsSurroundings around);

  const std::string& region() const { return service_.region; }
  // Parameters that are empty are left out.
  Result<Json> call(const std::string& action, const EcsParameters& parameters) const;

  // Gives `visit` each item of the list at `path` ("Instances", "Instance"), from all pages, until it returns false.
  using Path = std::initializer_list<const char*>;
  Result<void> each(const std::string& action, EcsParameters parameters, Path path,
                    const std::function<bool(const Json&)>& visit) const;

 private:
  Result<Json> once(const std::string& action, const EcsParameters& parameters, const std::string& version) const;
  std::string signed_url(const std::string& action, const EcsParameters& parameters, const std::string& version) const;
  const EcsService service_;
  const EcsAccess access_;
  const EcsSurroundings around_;
  mutable bool has_answered_ = false;  // an endpoint that never did gets less time
};

std::string new_ecs_token();  // 32 hexadecimal digits, by chance

}  // namespace skein::cli
