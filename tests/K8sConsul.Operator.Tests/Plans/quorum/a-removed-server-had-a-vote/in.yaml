# The second server outlived its removal and became a voter again, before its kubelet stopped it.
wanted: {replicas: 1}
observed:
  isBootstrapped: true
  replicas: 1
  knownReplicas: 2
  leaderlessFor: "00:01:00"
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0}
