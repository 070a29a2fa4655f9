---
# A template: create_volumes fills in the number. The kubelet applies fsGroup to local volumes, unlike hostPath volumes.
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-NUMBER}
spec:
  capacity: {storage: 1Ti} # not enforced; any claim fits
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: /var/lib/volumes/NUMBER}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node1]}]
