// ImageBuilder: carries out the instructions of a Dockerfile for `POST /build`.
//
// The language and the results are those of BuildKit; the output and the images of the steps are those of Docker's
// classic builder. Each step makes an image based on that of the step before, unless the cache has it (step_cache.h).
// RUN runs in a container of this node with the limits and the network of the build; other steps need none.
// Logins in URLs are hidden in its own output, in errors and in histories.
// Threads: one owner. Errors: Docker's texts; failed_code() after a RUN that failed.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/build_context.h"
#include "runtime/build/build_plan.h"
#include "runtime/build/build_words.h"
#include "runtime/build/copy_sources.h"
#include "runtime/build/dockerfile.h"
#include "runtime/build/remote_source.h"
#include "runtime/build/step_cache.h"
#include "runtime/build/step_container.h"
#include "runtime/build/step_mounts.h"

namespace skein::build {

// Each step stores an image with the whole configuration and the history so far. This limits their sum for one build.
inline constexpr std::size_t kBuildConfigBytesMax = std::size_t{64} << 20;

struct BuildOptions {
  std::vector<std::string> tags;
  std::string target;    // name or number of a stage; empty: the last one
  std::string platform;  // of the image; empty: this machine's
  Variables arguments;   // --build-arg
  std::vector<std::pair<std::string, std::string>> labels;
  std::map<std::string, std::string> secrets;  // by id
  bool use_cache = true, pull = false, keep_containers = false;
  std::vector<std::string> cache_from;  // images whose steps are in the cache, besides those built here
  StandaloneSpec step;                  // options of the containers of RUN: limits, network, hosts
  StandaloneSpec step_without_network;
  std::vector<std::string> git_environment;
  std::function<RegistryCredentials(const std::string& image)> credentials;
};

struct BuildOutput {
  std::function<void(const std::string& text)> text;   // text for the "stream"
  Progress progress;                                   // progress of a pull
  std::function<void(const std::string& image)> made;  // called with the image at the end of each stage
  std::function<bool()> gone;                          // true: the client has disconnected
};

class ImageBuilder {
 public:
  ImageBuilder(const BuildPorts& ports, BuildOptions options, BuildContext& context, BuildOutput output);
  ~ImageBuilder();
  ImageBuilder(const ImageBuilder&) = delete;
  ImageBuilder& operator=(const ImageBuilder&) = delete;
  Result<std::string> build(const Dockerfile& file);  // returns the image's id
  int failed_code() const { return failed_code_; }    // exit code of a failed RUN; 0: none

 private:
  struct Stage;
  // What the sources of one instruction are read from.
  struct OpenSources {
    SourceFinder finder;
    std::vector<ImageFiles> images{};
    std::vector<ScratchFolder> folders{};
  };

  // image_builder.cpp
  Result<std::string> build_image(const Dockerfile& file);
  void open_cache();
  Result<void> build_stages();
  Result<std::optional<std::size_t>> build_stage(std::size_t number);
  std::optional<std::size_t> unbuilt_need(std::size_t number) const;
  Result<void> announce(const std::string& text);
  Result<void> begin_stage(std::size_t number);
  Result<std::vector<Instruction>> take_triggers();
  Result<void> carry_out(const Instruction& one);  // any but FROM
  Result<Image> base_image(const std::string& name, const std::string& platform);
  Result<Image> empty_image(const std::string& platform);
  Result<Image> claimed_image(const std::string& reference) const;
  Result<ImageFiles> files_of(const std::string& image);
  // Each of these completes the step: with an image of this node; with one of --cache-from; with either, or else by
  // calling `make`; with `layer`, or without one by reuse_or(); with a new image.
  bool is_cached(const BuildStep& step);
  Result<bool> is_imported(const BuildStep& step, bool has_layer);
  Result<void> reuse_or(const BuildStep& step, bool has_layer, const std::function<Result<void>()>& make);
  Result<void> commit(const BuildStep& step, StepLayer layer = {});
  Result<void> store(const BuildStep& step, StepLayer layer);
  void warn(const std::string& text) const { notify("[Warning] " + with_hidden_logins(text) + "\n"); }
  void notify(const std::string& text) const { output_.text(text); }

  // config_steps.cpp
  Result<void> argument(const Instruction& one);
  Result<void> pairs(const Instruction& one);    // ENV, LABEL
  Result<void> setting(const Instruction& one);  // the other instructions that change only the configuration
  Result<void> command(const Instruction& one);  // CMD, ENTRYPOINT, SHELL
  Result<void> add_labels();
  Result<std::vector<std::string>> listed_words(const Instruction& one);

  // copy_step.cpp
  Result<void> work_dir(const Instruction& one);
  Result<void> copy(const Instruction& one);
  Result<void> write_sources(const std::vector<CopySource>& sources, const Instruction& one, const std::string& target,
                             const BuildStep& step);
  Result<std::vector<CopySource>> sources(const Instruction& one, const std::vector<std::string>& words,
                                          OpenSources& open);
  Result<CopySource> remote_source(const Instruction& one, const std::string& url, OpenSources& open);
  Result<CopySource> git_source(const Instruction& one, const std::string& url, const std::string& folder,
                                OpenSources& open);
  bool is_unpacked(const CopySource& source) const;
  Result<CopySource> document_source(const HereDocument& document, OpenSources& open);
  Result<std::string> source_root(const std::string& from, OpenSources& open);
  Result<Instruction> with_flag_values(Instruction one);

  // run_step.cpp
  Result<void> run(const Instruction& one);
  Result<std::vector<StepMount>> mounts_of(const Instruction& one, OpenSources& open);
  Result<StandaloneSpec> run_spec(const Instruction& one) const;
  Result<void> run_command(const Instruction& one, const std::vector<StepMount>& wanted, StandaloneSpec spec,
                           const BuildStep& step);
  Result<void> run_container(StandaloneSpec spec, StepMounts& mounts, const BuildStep& step, bool may_stay);

  const BuildPorts& ports_;
  const std::string id_ = ports_.random_id();  // the user of its images in the ClaimRegistry, until the destructor
  const BuildOptions options_;
  BuildContext& context_;
  const BuildOutput output_;
  WordExpander words_;
  GlobMatcher matcher_;
  BuildPlan plan_;
  StepCache cache_;
  std::unique_ptr<Stage> stage_;                  // the current one
  std::vector<std::unique_ptr<Stage>> finished_;  // by number; null: not built
  std::map<std::string, std::string> bases_;      // ids by name and platform: a name means one image in a build
  std::size_t steps_done_ = 0, steps_total_ = 0;
  int failed_code_ = 0;
  std::size_t config_bytes_ = 0;
};

}  // namespace skein::build
