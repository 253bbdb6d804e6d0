using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>The keys through which the sender and the agents of one remote execution communicate.</summary>
/// <param name="token">The agent's own.</param>
internal sealed class ExecutionKeys(RpcServices services, string datacenter, string node, string token, ExecutionOrder order)
{
    /// <summary>Below the session: the job.</summary>
    public const string Job = "job";

    /// <summary>Below the session and the node: the execution begins.</summary>
    public const string Acknowledgement = "ack";

    /// <summary>Below the session and the node: the exit code in decimal.</summary>
    public const string Exit = "exit";

    /// <summary>Below the session and the node: numbered pieces of output; an empty one is a keep-alive.</summary>
    public const string Output = "out";

    /// <summary>The job, or null when there is none.</summary>
    public async Task<RpcResult<DirEntry?>> ReadJobAsync(bool stale, CancellationToken stop)
    {
        var request = new KeyRequest
        {
            Datacenter = datacenter,
            Token = token,
            Key = Encoding.UTF8.GetBytes(GoPath.Join(order.Prefix, order.Session, Job)),
            AllowStale = stale,
        };
        return await services.CallAsync(KvsMethods.Get, request).AsTask().WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Writes a key that is bound to the sender's session. Null on success, otherwise the error.</summary>
    public async Task<string?> WriteAsync(string name, byte[] value, CancellationToken stop)
    {
        var request = new KvsRequest
        {
            Datacenter = datacenter,
            Op = KvsOp.Lock,
            DirEnt = new DirEntry
            {
                Key = Encoding.UTF8.GetBytes(GoPath.Join(order.Prefix, order.Session, node, name)),
                Value = value,
                Session = order.Session,
            },
            Token = token,
        };
        RpcResult<bool> result = await services.CallAsync(KvsMethods.Apply, request).AsTask().WaitAsync(stop).ConfigureAwait(false);
        return result.Error ?? (result.Value ? null : "write failed");
    }
}
