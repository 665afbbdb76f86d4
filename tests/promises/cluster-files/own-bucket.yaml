# Machines of AWS with an existing bucket, which has its own KMS key.
name: shop
nodes: [{ id: 1 }, { id: 2 }, { id: 3 }]
aws: { region: eu-central-1, sshFrom: [203.0.113.0/24] }
bucket:
  url: s3://backups/shop
  kmsKey: arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab
