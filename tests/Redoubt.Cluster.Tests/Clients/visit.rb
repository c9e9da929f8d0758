# Arguments: a URI, then its host, port, user, password and database. Each of the two forms inserts a row with each library.
require "active_record"
require "sequel"
require "tempfile"

uri, host, port, user, password, database = ARGV
keys = { host: host, port: port, password: password, database: database }
[uri, keys.merge(adapter: "postgres", user: user)].each do |settings|
  Sequel.connect(settings) { |db| db.run("INSERT INTO visits VALUES ('sequel')") }
end

# What db:schema:load does with a structure.sql.
Tempfile.create("structure") do |file|
  file.write("INSERT INTO visits VALUES ('activerecord');")
  file.flush
  [uri, keys.merge(adapter: "postgresql", username: user)].each do |settings|
    ActiveRecord::Tasks::DatabaseTasks.structure_load(settings, file.path)
  end
end
