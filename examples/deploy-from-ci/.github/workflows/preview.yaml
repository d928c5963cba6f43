# Gives each pull request its own copy of the shop, e.g. https://pr-12.example.com, until it is merged or closed.
name: Preview
on:
  pull_request: # opened, reopened, or changed
  pull_request_target: # runs this file from the main branch, and also after conflicts
    types: [closed]
permissions:
  id-token: write # to sign in to AWS
  contents: read
concurrency: preview-${{ github.event.number }} # a removal waits for the deployment
env:
  STACK: pr-${{ github.event.number }}
jobs:
  deploy:
    # GitHub gives no token for AWS to pull requests from forks. So don't start for them.
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    environment: # the pull request shows its address
      name: preview
      url: https://pr-${{ github.event.number }}.example.com
    runs-on: ubuntu-24.04-arm # as the machines: a t4g.small has an ARM processor
    timeout-minutes: 20
    env:
      ADDRESS: pr-${{ github.event.number }}.example.com
      REPLICAS: 1
      DATA: disposable
      NOTIFY: "false"
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: arn:aws:iam::123456789012:role/… # the output DeployerRole
          aws-region: eu-central-1
      - run: npm ci --allow-git=root
      - run: npx --no everswarm deploy "$STACK" --yes
        env:
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }} # of the environment "preview", if it has one
  remove:
    if: github.event_name == 'pull_request_target' && github.event.pull_request.head.repo.full_name == github.repository
    environment: preview
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6 # the main branch. Never check out the pull request here
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: arn:aws:iam::123456789012:role/… # the output DeployerRole
          aws-region: eu-central-1
      - run: npm ci --allow-git=root
      - run: npx --no everswarm remove "$STACK" --yes
