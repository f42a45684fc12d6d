# The leader died a moment ago, and all pods are still marked as ready.
wanted: {replicas: 3}
observed:
  isBootstrapped: true
  replicas: 3
  leaderlessFor: "00:00:03"
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isReady: true, isOutdated: true, outlivesTls: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isReady: true, isOutdated: true, outlivesTls: true}
    - {number: 2, name: consul-server-2, uid: uid-2, isReady: true, isOutdated: true, outlivesTls: true}
