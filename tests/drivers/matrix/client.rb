# The gem pg. See ../README.md.
require 'pg'

_, port, user, option = ARGV
connection = PG.connect(host: 'localhost', port: port, dbname: 'app', user: user, password: 'app')
names = {}
$stdout.sync = true

$stdin.each_line do |line|
  verb, number, text = line.chomp.split("\t")
  if %w[begin commit].include?(verb)
    connection.exec(verb)
  elsif verb == 'query' || option == 'exec_params'
    connection.exec_params(text, [number])
  else
    connection.prepare(names[text] = "a#{names.size}", text) unless names[text]
    connection.exec_prepared(names[text], [number])
  end
  puts 'ok'
end
