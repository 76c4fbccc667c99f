// ImageBuilder: carries out the instructions of a Dockerfile for `POST /build`, as Docker's classic builder
// does.
//
// Each step makes an image based on that of the step before. A step is taken from the cache if it has the same
// parent and text (step_json); for COPY and ADD, the text includes a hash of the files. RUN runs in a container
// of this node with the limits and the network of the build. Flags and heredocs of BuildKit are refused. Source:
// moby builder/dockerfile. Threads: one owner. Errors: Docker's texts; failed_code() after a RUN that failed.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/build_context.h"
#include "runtime/build/build_words.h"
#include "runtime/build/copy_sources.h"
#include "runtime/build/dockerfile.h"
#include "runtime/build/step_container.h"

namespace skein::build {

// Each step stores an image with the whole configuration and the history so far. This limits their sum for one build.
inline constexpr std::size_t kBuildConfigBytesMax = std::size_t{64} << 20;

struct BuildOptions {
  std::vector<std::string> tags;
  std::string target;    // name or number of a stage; empty: the last one
  std::string platform;  // of images to pull
  Variables arguments;   // --build-arg
  std::vector<std::pair<std::string, std::string>> labels;
  bool use_cache = true, pull = false, keep_containers = false;
  std::vector<std::string> cache_from;  // only steps of these images are taken from the cache; empty: of all
  StandaloneSpec step;                  // options of the containers of RUN: limits, network, hosts
  std::function<RegistryCredentials(const std::string& registry)> credentials;
};

struct BuildOutput {
  std::function<void(const std::string& text)> text;   // text for the "stream"
  Progress progress;                                   // progress of a pull
  std::function<void(const std::string& image)> made;  // called with the image at the end of each stage
  std::function<bool()> gone;                          // true: the client has disconnected
};

class ImageBuilder {
 public:
  ImageBuilder(const BuildPorts& ports, BuildOptions options, const BuildContext& context, BuildOutput output);
  ~ImageBuilder();
  ImageBuilder(const ImageBuilder&) = delete;
  ImageBuilder& operator=(const ImageBuilder&) = delete;
  Result<std::string> build(const Dockerfile& file);  // returns the image's id
  int failed_code() const { return failed_code_; }    // exit code of a failed RUN; 0: none

 private:
  struct Stage;

  void keep_known_of(const std::vector<std::string>& images);
  Result<void> check(const Dockerfile& file) const;
  bool is_target() const;
  Result<std::vector<Instruction>> added_labels(int line) const;
  Result<void> step(const Instruction& one, std::size_t number, std::size_t total);
  Result<void> carry_out(const Instruction& one);  // any but FROM
  Result<void> begin_stage(const Instruction& one);
  Result<void> end_stage();
  Result<Image> base_image(const std::string& name);
  Result<void> run_triggers();

  Result<void> argument(const Instruction& one);
  Result<void> environment(const Instruction& one);
  Result<void> label(const Instruction& one);
  Result<void> setting(const Instruction& one);  // instructions that change only the configuration
  Result<void> work_dir(const Instruction& one);
  Result<void> command(const Instruction& one);  // CMD, ENTRYPOINT, SHELL
  Result<void> run(const Instruction& one);
  Result<void> copy(const Instruction& one);

  Result<std::vector<CopySource>> sources(const Instruction& one, const std::vector<std::string>& words);
  Result<std::string> source_root(const std::string& from);
  Result<void> copy_into_image(const std::vector<CopySource>& sources, const Instruction& one,
                               const std::string& target, const std::string& step);
  Result<CopyTarget> target_in(const std::string& root, const Instruction& one, const std::string& target);

  // Completes a step: with an image from the cache, or with a new one. `step`: its text.
  bool is_cached(const std::string& step);
  Result<void> commit(const std::string& step, StepLayer layer = {});
  StandaloneSpec step_spec(const std::string& image) const;
  Variables variables() const;
  std::vector<std::string> run_arguments() const;
  std::string run_text(const std::vector<std::string>& words, std::vector<std::string> arguments) const;
  StandaloneSpec run_spec(const std::vector<std::string>& words, const std::vector<std::string>& arguments) const;
  Result<void> run_container(StepContainer& container, const std::vector<std::string>& words);
  void tell(const std::string& text) const { output_.text(text); }

  Result<Image> claimed_image(const std::string& reference) const;

  const BuildPorts& ports_;
  const std::string id_ = ports_.random_id();  // the user of its images in the ClaimRegistry, until the destructor
  const BuildOptions options_;
  const BuildContext& context_;
  const BuildOutput output_;
  WordExpander words_;
  Variables global_;                                         // ARGs before the first FROM
  std::unique_ptr<Stage> stage_;                             // null: before the first FROM
  std::vector<std::pair<std::string, std::string>> stages_;  // finished stages: name, image
  std::vector<Image> known_;                                 // images that existed before; candidates for the cache
  std::vector<std::unique_ptr<StepContainer>> shown_;        // containers with files for COPY --from, until the end
  std::vector<FileView> views_;                              // of the files of these containers
  std::set<std::string> used_arguments_;
  int failed_code_ = 0;
  int used_scratch_ = 0;
  std::size_t config_bytes_ = 0;
};

}  // namespace skein::build
