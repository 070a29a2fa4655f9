id: c1
data_dir: /home/nonroot/data
http: 0.0.0.0:7070
raft: 0.0.0.0:7071
gossip: 0.0.0.0:7072
stream: 0.0.0.0:7073
advertise: c1
# join: [c2:7070, c3:7070]   # uncomment once c2 and c3 have joined, so that c1 can rejoin if it loses its data
insecure: true   # disables TLS; only these containers are on this network
