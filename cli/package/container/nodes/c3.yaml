id: c3
data_dir: /home/nonroot/data
http: 0.0.0.0:7070
raft: 0.0.0.0:7071
gossip: 0.0.0.0:7072
stream: 0.0.0.0:7073
advertise: c3
join: [c1:7070]
insecure: true   # disables TLS; only these containers are on this network
