import { clusterContract } from './cluster-contract.ts';
import { MemoryCluster } from './memory-cluster.ts';

const cluster = new MemoryCluster();
clusterContract(() => cluster);
