using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Blocking queries that hold no exchange while they wait. Their handler runs twice: the first time its call is taken from it, it
/// is told of a failure, and its answer is dropped; the second time, when the call has ended, it gets the result in place of a new call.
/// So a handler must change nothing before its first blocking call; and what it answers must not depend on who asks (<see
/// cref="Direct.SharedResponse"/>).
/// </content>
internal sealed partial class HttpExchange
{
    private bool _maySleep;

    /// <summary>The call that has ended, in the handler's second run until it is taken.</summary>
    internal ParkedQuery? Woken { get; private set; }

    /// <summary>The call that the connection has to wait for, after the handler's first run.</summary>
    internal ParkedQuery? Sleeping { get; private set; }

    /// <summary>What a handler that asks a cache is told in its first run.</summary>
    public static CacheResult<T> AsleepInCache<T>() => new(Asleep<T>(), IsHit: false, default);

    /// <summary>The result of the first run's call, in the second.</summary>
    public bool TryWake<T>(QueryRequest? request, out ValueTask<T> call)
    {
        call = default;
        if (Woken is not ParkedQuery<T> woken) return false;
        Woken = null;
        request?.IsAnsweredHere = woken.Request!.IsAnsweredHere;
        call = woken.Call;
        return true;
    }

    /// <summary>The call itself, or a failure when the connection waits for it instead of the handler.</summary>
    public ValueTask<RpcResult<T>> SleepOn<T>(QueryRequest request, ValueTask<RpcResult<T>> call) => SleepOn(
        request,
        call,
        Asleep<T>(),
        static (one, other) => ReferenceEquals(one.Value, other.Value) && one.Meta == other.Meta && one.Error == other.Error);

    /// <summary>Waits for something of the agent's own.</summary>
    /// <param name="start">Begins the wait, which must not keep the exchange.</param>
    /// <param name="asleep">Stands for the result in the handler's first run.</param>
    public ValueTask<T> WaitAsync<T>(Func<ValueTask<T>> start, T asleep) =>
        TryWake(request: null, out ValueTask<T> woken) ? woken : SleepOn(request: null, start(), asleep);

    /// <summary>For a connection that can begin the request again.</summary>
    /// <param name="woken">Null in the first run.</param>
    internal void AllowSleep(ParkedQuery? woken) => (_maySleep, Woken) = (woken is null, woken);

    private static RpcResult<T> Asleep<T>() => RpcResult<T>.Fail("asleep");

    private ValueTask<T> SleepOn<T>(QueryRequest? request, ValueTask<T> call, T asleep, Func<T, T, bool>? isSame = null)
    {
        bool sleeps = _maySleep && request is not { MinQueryIndex: 0 } && !call.IsCompleted && HttpMethods.IsGet(Method);
        _maySleep = false;
        if (!sleeps) return call;
        Sleeping = new ParkedQuery<T>(request, call, isSame);
        // The call goes on with them.
        (_keyRequest, _argumentBytes) = (null, null);
        return new ValueTask<T>(asleep);
    }

    private void ResetSleep() => (_maySleep, Woken, Sleeping) = (false, null, null);
}
