using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Parks blocking queries, so that they hold no exchange while they wait. The handler runs twice. In the first run, the connection takes
/// over its pending call, the handler gets a placeholder error, and its response is discarded. In the second run, after the call has
/// completed, the handler gets that result instead of making a new call. A handler must therefore have no side effects before its first
/// blocking call, and its response must not depend on the client (see <see cref="Direct.SharedResponse"/>).
/// </content>
internal sealed partial class HttpExchange
{
    private bool _maySleep;

    /// <summary>The completed call during the handler's second run, until the handler consumes it.</summary>
    internal ParkedQuery? Woken { get; private set; }

    /// <summary>The pending call that the connection must wait for after the handler's first run.</summary>
    internal ParkedQuery? Sleeping { get; private set; }

    /// <summary>Returns the placeholder result of a cache read in the handler's first run.</summary>
    public static CacheResult<T> AsleepInCache<T>() => new(Asleep<T>(), IsHit: false, default);

    /// <summary>In the handler's second run, gets the result of the call from the first run.</summary>
    public bool TryWake<T>(QueryRequest? request, out ValueTask<T> call)
    {
        call = default;
        if (Woken is not ParkedQuery<T> woken) return false;
        Woken = null;
        request?.IsAnsweredHere = woken.Request!.IsAnsweredHere;
        call = woken.Call;
        return true;
    }

    /// <summary>Returns the call itself, or a placeholder error if the call is parked on the connection.</summary>
    public ValueTask<RpcResult<T>> SleepOn<T>(QueryRequest request, ValueTask<RpcResult<T>> call) => SleepOn(
        request,
        call,
        Asleep<T>(),
        static (one, other) => ReferenceEquals(one.Value, other.Value) && one.Meta == other.Meta && one.Error == other.Error);

    /// <summary>Waits for an event in the local agent, parking the request if possible.</summary>
    /// <param name="start">Starts the wait, which must not retain the exchange.</param>
    /// <param name="asleep">The placeholder result for the handler's first run.</param>
    public ValueTask<T> WaitAsync<T>(Func<ValueTask<T>> start, T asleep) =>
        TryWake(request: null, out ValueTask<T> woken) ? woken : SleepOn(request: null, start(), asleep);

    /// <summary>Enables parking, for a connection that can replay the request.</summary>
    /// <param name="woken">Null in the first run.</param>
    internal void AllowSleep(ParkedQuery? woken) => (_maySleep, Woken) = (woken is null, woken);

    private static RpcResult<T> Asleep<T>() => RpcResult<T>.Fail("asleep");

    private ValueTask<T> SleepOn<T>(QueryRequest? request, ValueTask<T> call, T asleep, Func<T, T, bool>? isSame = null)
    {
        bool sleeps = _maySleep && request is not { MinQueryIndex: 0 } && !call.IsCompleted && HttpMethods.IsGet(Method);
        _maySleep = false;
        if (!sleeps) return call;
        Sleeping = new ParkedQuery<T>(request, call, isSame);
        // The parked call still uses these objects, so they must not be reused.
        (_keyRequest, _argumentBytes) = (null, null);
        return new ValueTask<T>(asleep);
    }

    private void ResetSleep() => (_maySleep, Woken, Sleeping) = (false, null, null);
}
