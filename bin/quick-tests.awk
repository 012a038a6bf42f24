# Reads the paths of all Java sources, and prints those of the test classes that start no server or process.
# A class counts as starting one if its code has a call below, or names a class that does, directly or through other classes.

function read_source(path,    line, package, class, name) {
  package = path
  sub(/^.*\/java\//, "", package)
  sub(/\.java$/, "", package)
  gsub(/\//, ".", package)
  class = package
  sub(/[^.]*$/, "", package)
  if (path ~ /\/src\/test\/java\/.*Test\.java$/) tests[path] = class
  while ((getline line < path) > 0) {
    if (line ~ /^ *(\/?\*|\/\/)/) continue
    gsub(/"[^"]*"/, "", line)
    if (line ~ /ProcessBuilder|getRuntime\(\)\.exec|new (Meta|Replica)Server\(|(Meta|Replica)Server::new|MiniDFSCluster|SparkSession\.builder/) starts[class] = 1
    while (match(line, /(dev\.sluice\.[a-z0-9.]+)?[A-Z][A-Za-z0-9_]*/)) {
      name = substr(line, RSTART, RLENGTH)
      line = substr(line, RSTART + RLENGTH)
      if (name !~ /\./) name = package name
      if (!((name, class) in seen)) users[name] = users[name] " " class
      seen[name, class] = 1
    }
  }
  close(path)
}

function exclude(class,    names, count) {
  if (class in excluded) return
  excluded[class] = 1
  for (count = split(users[class], names, " "); count > 0; count--) exclude(names[count])
}

{ read_source($0) }

END {
  for (class in starts) exclude(class)
  for (path in tests) if (!(tests[path] in excluded)) print path
}
