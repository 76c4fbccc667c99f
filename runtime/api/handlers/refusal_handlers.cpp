// Calls that Docker has and this daemon does not: refused with 501 and what to do instead, not as an unknown page.
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_out.h"

namespace skein {
namespace {

constexpr const char* kBuildKit =
    "this daemon has no BuildKit: DOCKER_BUILDKIT=0 docker build uses the built-in builder, and \"docker buildx create "
    "--driver docker-container --use\" runs BuildKit in a container";
constexpr const char* kCheckpoint = "checkpoints of containers are not supported";
constexpr const char* kPlugins =
    "managed plugins are not available; run the plugin as a program or container that listens on a socket in "
    "/run/docker/plugins";

constexpr const char* kSearch = "searching Docker Hub is not supported";

template <const char* const& why>
Result<Response> refuse_call(const ApiContext& /*context*/, const Request& /*request*/) {
  return Refusal{Errc::unimplemented, why};
}

}  // namespace

ApiHandlers refusal_handlers() {
  return {
      {{"POST", "/session", "image build", Effect::refused}, refuse_call<kBuildKit>},
      {{"POST", "/grpc", "image build", Effect::refused}, refuse_call<kBuildKit>},
      {{"GET", "/images/search", "image search", Effect::refused}, refuse_call<kSearch>},
      {{"GET", "/plugins/privileges", "plugin install", Effect::refused}, refuse_call<kPlugins>},
      {{"POST", "/plugins/pull", "plugin install", Effect::refused}, refuse_call<kPlugins>},
      {{"POST", "/plugins/create", "plugin create", Effect::refused}, refuse_call<kPlugins>},
      {{"POST", "/plugins/{name...}/{action}", "plugin set", Effect::refused}, refuse_call<kPlugins>},
      {{"DELETE", "/plugins/{name...}", "plugin rm", Effect::refused}, refuse_call<kPlugins>},
      {{"GET", "/containers/{id}/checkpoints", "checkpoint ls", Effect::refused}, refuse_call<kCheckpoint>},
      {{"POST", "/containers/{id}/checkpoints", "checkpoint create", Effect::refused}, refuse_call<kCheckpoint>},
      {{"DELETE", "/containers/{id}/checkpoints/{checkpoint}", "checkpoint rm", Effect::refused},
       refuse_call<kCheckpoint>},
  };
}

}  // namespace skein
