using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>The keys through which the sender and the agents of one remote execution communicate.</summary>
/// <param name="token">The agent token.</param>
internal sealed class ExecutionKeys(RpcServices services, string datacenter, string node, string token, ExecutionEvent order)
{
    /// <summary>The key of the job spec, under the session prefix.</summary>
    public const string Job = "job";

    /// <summary>The key that acknowledges the start of execution, under the session and node prefix.</summary>
    public const string Acknowledgement = "ack";

    /// <summary>The key of the decimal exit code, under the session and node prefix.</summary>
    public const string Exit = "exit";

    /// <summary>The prefix of the numbered output chunks, under the session and node prefix. An empty chunk is a keep-alive.</summary>
    public const string Output = "out";

    /// <summary>Reads the job spec. The value is null if there is none.</summary>
    public async Task<RpcResult<KvRow?>> ReadJobAsync(bool stale, CancellationToken stop)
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

    /// <summary>Writes a key locked by the sender's session. Returns null on success, otherwise the error.</summary>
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
