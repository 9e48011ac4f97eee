require "securerandom"
require "timeout"
$stdout.sync = true
while (input = $stdin.gets)
  Thread.new(input.chomp) do |line|
    begin
      Timeout.timeout(rand / 200) { IO.pipe { |r, _| r.read } }
    rescue Timeout::Error
      $stdout.write "#{line} #{Time.now.to_f} #{rand} #{SecureRandom.hex} #{line.hash}\n"
    end
  end
end
