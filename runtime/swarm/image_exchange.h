// ImageExchange: gets the image of a task from where a manager advises (image_tracker.h), and then offers it to others.
//
// Only for names with a digest, which proves what another node sends. If two senders fail, the registry is asked. A
// worker listens on its swarm port only while it offers an image, and asks a manager about each caller.
// References outlive this object. Threads: any at once; get() blocks.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <utility>

#include "runtime/swarm/node_file.h"
#include "runtime/swarm/shared_images.h"
#include "runtime/system/published.h"
#include "runtime/wire/wire_server.h"

namespace skein {

class ImageExchange final : private ImageProvider {
 public:
  struct Parts {
    ImageStore& images;
    SharedImages& own_manager;  // answers if this node is the manager to ask
    const Clock& clock;
    CredentialsSource credentials;
    std::function<NodeFile()> file;
  };
  using Pull = std::function<Result<void>()>;

  explicit ImageExchange(Parts parts) : parts_{std::move(parts)} {}
  ~ImageExchange() override { stop(); }
  ImageExchange(const ImageExchange&) = delete;
  ImageExchange& operator=(const ImageExchange&) = delete;

  // Refused only with the refusal of `pull`, unless `stop` has ended a transfer. `pull` must observe `stop` itself.
  Result<void> get(const std::string& reference, const Pull& pull, const std::stop_token& stop);
  Result<std::vector<std::string>> unneeded(const std::vector<std::string>& references);  // see image_expiry.h
  // For the server of a manager, which sends images as well. The port stays free as long as the result exists.
  std::shared_ptr<const void> yield_port();
  void stop();

 private:
  struct Adviser {  // a manager
    std::string node_id;
    ImageClient::Locate locate;
  };

  Result<std::string> find_for(const std::string& node_id, const std::string& reference) override;
  Result<void> send(const std::string& reference, const std::set<std::string>& layers_there,
                    const std::function<bool(std::string_view)>& sink) override;

  Adviser adviser_at(const wire::ManagerAddress& manager);
  // Sets `manager` to the first that answers, unless it is set and still does.
  Result<wire::ImageAdvice> ask(Adviser& manager, const wire::ImageQuestion& question);
  wire::ImageAdvice wait_for_advice(Adviser& manager, const std::string& reference, const std::stop_token& stop);
  void report_image(Adviser& manager, const std::string& reference);
  void report_failure(Adviser& manager, const std::string& reference, const std::string& sender_id);
  Result<void> follow_advice(const std::string& reference, const Pull& pull, const std::stop_token& stop);
  Result<void> fetch(const std::string& reference, const wire::ImageAdvice& advice, const std::stop_token& stop);
  std::uint32_t offer(const std::string& reference);  // on owner_. The port; 0: it cannot be opened
  void withdraw(const std::string& reference);        // likewise

  const Parts parts_;
  Gate gate_;
  ImageClient client_;
  Published<std::multiset<std::string>> offered_{std::multiset<std::string>{}};
  // Used by jobs of owner_ only.
  std::set<std::string> under_way_;
  std::weak_ptr<const void> port_yielded_;
  std::unique_ptr<WireServer> server_;
  WorkPool owner_{1};
  WorkPool reporter_{1};  // so that no task waits for a manager that cannot be reached
};

}  // namespace skein
