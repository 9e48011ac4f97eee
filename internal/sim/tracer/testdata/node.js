const crypto = require("crypto");
require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
  setTimeout(() => crypto.randomBytes(4, (_, bytes) => {
    console.log(line, Date.now(), process.hrtime.bigint() + "", Math.random(), bytes.toString("hex"));
  }), Math.random() * 5);
});
