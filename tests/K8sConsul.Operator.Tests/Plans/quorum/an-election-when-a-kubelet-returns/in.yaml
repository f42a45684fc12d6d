# The kubelet of the second server is back. Its pod has long been marked as unready, although it voted.
wanted: {replicas: 3}
observed:
  isBootstrapped: true
  replicas: 3
  pods:
    - {number: 0, name: consul-server-0, uid: uid-0, isOutdated: true}
    - {number: 1, name: consul-server-1, uid: uid-1, isOutdated: true, notReadyFor: "00:01:30"}
    - {number: 2, name: consul-server-2, uid: uid-2, isPending: true}
