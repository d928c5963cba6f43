# Builds and deploys compose.yaml after each push to main. There is no key to keep: GitHub signs in to AWS by OIDC.
name: Deploy
on:
  push:
    branches: [main]
permissions:
  id-token: write # to sign in to AWS
  contents: read
concurrency: deploy # one deployment at a time
jobs:
  deploy:
    runs-on: ubuntu-24.04-arm # as the machines: a t4g.small has an ARM processor
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 26
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: arn:aws:iam::123456789012:role/… # the output GitHubRole
          aws-region: eu-central-1
      - run: node .everswarm/run.mjs deploy shop --yes
        env:
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
