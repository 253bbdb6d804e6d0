using System.Diagnostics;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Wraps a method to count its RPCs while a <c>/v1/agent/top</c> request is active, or while overload protection is looking for other
/// clients. Otherwise the overhead is two comparisons.
/// </summary>
internal sealed class WatchedMethod(RpcMethod method, RequestSampler sampler, OverloadGuard? overload)
    : RpcMethod(method.Name, method.Scheduling)
{
    public override ValueTask InvokeAsync(RpcCall call)
    {
        if (overload is { IsCounting: true }) overload.Count(new Requester(call.Remote.Address, GetSecret(call.Body.Span)));
        return sampler.IsActive ? CountAsync(call) : method.InvokeAsync(call);
    }

    private async ValueTask CountAsync(RpcCall call)
    {
        long start = Stopwatch.GetTimestamp();
        string client = sampler.GetRpcClient(call.Remote.Address), secret = GetSecret(call.Body.Span);
        await method.InvokeAsync(call);
        sampler.Record(client, secret, Name, start, call.IsBlocking);
    }

    private static string GetSecret(ReadOnlySpan<byte> request)
    {
        var reader = new MsgPackReader(request);
        return CallerTokenCodec.Read(ref reader).Token;
    }
}

/// <summary>Decodes only the <c>Token</c> field, which every request has.</summary>
[ConsulStruct]
public sealed record CallerToken(string Token);
