# As with one server, but a restart would now cost the quorum. The Secret is not at fault.
wanted: {replicas: 3}
observed:
  isBootstrapped: true
  replicas: 3
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isOutdated: true, predatesAcls: true, isLost: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isReady: true, isOutdated: true, predatesAcls: true}
    - {number: 2, name: consul-server-2, uid: uid-2, isReady: true, isOutdated: true, predatesAcls: true}
  isDenied: true
