/** `idle-process.ts COUNT HOST:PORT…` opens that many connections to each address, prints a line, and sends nothing until its standard input closes. */
import { lookup } from 'node:dns/promises'
import { connect } from 'node:net'

const [count, ...addresses] = process.argv.slice(2)
for (const address of addresses) {
  const [name, port] = address.split(':') as [string, string]
  const { address: host } = await lookup(name)
  for (let opened = 0; opened < Number(count); opened++)
    await new Promise((done) => connect({ host, port: Number(port) }, () => done(null)).on('error', done))
}
console.log('open')
process.stdin.resume().once('end', () => process.exit(0))
