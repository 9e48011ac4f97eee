use std::hash::{BuildHasher, Hasher};
use std::time::{Duration, SystemTime};

fn main() {
    for line in std::io::stdin().lines() {
        std::thread::spawn(move || {
            let random = std::collections::hash_map::RandomState::new().build_hasher().finish();
            std::thread::sleep(Duration::from_micros(random % 5000));
            println!("{} {:?} {} {:p}", line.unwrap(), SystemTime::now(), random, &random);
        });
    }
}
