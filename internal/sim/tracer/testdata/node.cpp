#include <chrono>
#include <condition_variable>
#include <iostream>
#include <random>
#include <thread>

int main() {
  std::mutex mutex;
  std::condition_variable never;
  std::random_device device("/dev/urandom");
  for (std::string line; std::getline(std::cin, line);) {
    std::thread([&, line] {
      std::unique_lock<std::mutex> lock(mutex);
      never.wait_for(lock, std::chrono::microseconds(device() % 5000));
      std::cout << line << ' ' << std::chrono::system_clock::now().time_since_epoch().count() << ' '
                << device() << ' ' << &lock << std::endl;
    }).detach();
  }
}
