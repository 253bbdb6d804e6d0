namespace Consul.Fast.Consensus.Core;

/// <summary>
/// The commit index at a point in time, as reported by a leader that had committed an entry in its own term. A state that has applied this
/// index is complete as of that time.
/// </summary>
/// <param name="Index">The leader's commit index.</param>
internal readonly record struct CommitWitness(ulong Index, TimeSpan At);
