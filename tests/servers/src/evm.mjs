// Compiles a contract with solc, deploys it in an EVM and calls it.
//
// Standard input: {"source", "settings", "calls": [calldata in hex]}. The folder must have the npm packages.
// Standard output: {"abi", "codeBytes", "calls": [{"gas", "returned"} or {"error"}]}. The gas is that of a whole
// transaction.
import { readFileSync } from 'node:fs';
import { Common, Mainnet } from '@ethereumjs/common';
import { createEVM } from '@ethereumjs/evm';
import { bytesToHex, hexToBytes } from '@ethereumjs/util';
import solc from 'solc';

const { source, settings, calls } = JSON.parse(readFileSync(0, 'utf8'));
const outputSelection = { '*': { '*': ['abi', 'evm.bytecode.object'] } };
const compiled = JSON.parse(solc.compile(JSON.stringify({
  language: 'Solidity',
  sources: { 'contract.sol': { content: source } },
  settings: { ...settings, outputSelection },
})));
const errors = (compiled.errors ?? []).filter((error) => error.severity === 'error');
if (errors.length > 0) {
  console.error(errors.map((error) => error.formattedMessage).join('\n').slice(0, 4000));
  process.exit(1);
}
const [, contract] = Object.entries(compiled.contracts['contract.sol']).find(([name]) => name.endsWith('Halo2Verifier'));

const evm = await createEVM({ common: new Common({ chain: Mainnet, hardfork: 'osaka' }) });
// Precompiled contracts are warm in every transaction (EIP-2929).
for (const address of evm.precompiles.keys()) evm.journal.addAlwaysWarmAddress(address);
const deployed = await evm.runCall({
  data: hexToBytes(`0x${contract.evm.bytecode.object}`),
  gasLimit: 100_000_000n,
});
if (deployed.execResult.exceptionError) {
  console.error(`the deployment failed: ${deployed.execResult.exceptionError.error}`);
  process.exit(1);
}

// The deployed code must be what solc makes of its source, with the settings that the file names.
const yul = /^(\{"optimizer".*)\.\s+(object [^*]+)/m.exec(source);
if (yul) {
  const input = { language: 'Yul', sources: { yul: { content: yul[2] } }, settings: { ...JSON.parse(yul[1]), outputSelection } };
  const output = JSON.parse(solc.compile(JSON.stringify(input)));
  if (output.contracts?.yul.Halo2Verifier.evm.bytecode.object !== bytesToHex(deployed.execResult.returnValue).slice(2)) {
    console.error(`the bytecode differs from its source: ${JSON.stringify(output.errors)}`);
    process.exit(1);
  }
}

const results = [];
for (const call of calls) {
  const data = hexToBytes(`0x${call}`);
  const { execResult } = await evm.runCall({ to: deployed.createdAddress, data, gasLimit: 30_000_000n });
  if (execResult.exceptionError) {
    results.push({ error: execResult.exceptionError.error });
    continue;
  }
  const calldata = data.reduce((gas, byte) => gas + (byte === 0 ? 4 : 16), 0);
  results.push({
    // Since the fork Prague, calldata alone costs at least 2.5 times its usual price (EIP-7623).
    gas: 21_000 + Math.max(Number(execResult.executionGasUsed) + calldata, 2.5 * calldata),
    returned: bytesToHex(execResult.returnValue),
  });
}
console.log(JSON.stringify({
  abi: contract.abi,
  codeBytes: deployed.execResult.returnValue.length,
  calls: results,
}));
