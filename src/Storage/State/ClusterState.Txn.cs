using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Read-only transactions.</summary>
public sealed partial class ClusterState
{
    /// <summary>
    /// Runs a transaction against this state as if it were applied from the log. The caller must pass only read verbs, because writes would
    /// be discarded.
    /// </summary>
    public TxnResponse ReadTxn(IReadOnlyList<TxnOp> ops) => TxnCommands.Apply(new StateEdit(Tables), index: 0, ops, isLogged: false);
}
