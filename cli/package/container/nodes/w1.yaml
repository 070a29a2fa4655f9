id: w1
data_dir: /home/nonroot/data
coordinators: [c1:7070, c2:7070, c3:7070]
insecure: true   # disables TLS; only these containers are on this network
