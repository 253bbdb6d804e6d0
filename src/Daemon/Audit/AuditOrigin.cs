using System.Net;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Audit;

/// <summary>
/// Where the current request came from. The listeners set it while auditing is enabled, and it flows with the request to
/// <see cref="AuditedServices"/>, so that the layers between them need not know about auditing.
/// </summary>
/// <param name="Source">The interface: <c>http</c>, <c>rpc</c> or <c>grpc</c>.</param>
internal sealed record AuditOrigin(string Source, IPEndPoint? Client = null)
{
    private static readonly AsyncLocal<AuditOrigin?> s_current = new();

    /// <summary>Null for the agent's own work. A value set in an async method lasts until that method returns.</summary>
    public static AuditOrigin? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>The event of the HTTP request in flight, which its RPC completes instead of logging a second event.</summary>
    public AuditEvent? Request { get; set; }

    /// <summary>Returns a registry whose methods run with their caller as the origin.</summary>
    public static RpcRegistry Track(RpcRegistry methods)
    {
        var tracked = new RpcRegistry();
        foreach (RpcMethod method in methods.Methods) tracked.Add(new TrackedMethod(method));
        return tracked;
    }

    /// <summary>Returns a gRPC service whose methods run with the connection's peer as the origin.</summary>
    public static IHttp2Service Track(IHttp2Service service, IPEndPoint client) => new TrackedService(service, new("grpc", client));

    /// <summary>Starts an operation with this origin. Unlike an async wrapper, this retains nothing while a query blocks.</summary>
    public TResult Run<TArgument, TResult>(Func<TArgument, TResult> start, TArgument argument)
    {
        AuditOrigin? outer = Current;
        Current = this;
        try
        {
            return start(argument);
        }
        finally
        {
            Current = outer;
        }
    }

    private sealed class TrackedMethod(RpcMethod method) : RpcMethod(method.Name, method.Scheduling)
    {
        private readonly Func<RpcCall, ValueTask> _invoke = method.InvokeAsync;

        public override ValueTask InvokeAsync(RpcCall call) => new AuditOrigin("rpc", call.Remote).Run(_invoke, call);
    }

    private sealed class TrackedService(IHttp2Service service, AuditOrigin origin) : IHttp2Service
    {
        public ReadOnlyMemory<byte> ResponseHead => service.ResponseHead;

        public bool RetainsHeader(string name) => service.RetainsHeader(name);

        public bool IsBidirectional(string path) => service.IsBidirectional(path);

        public bool IsEnough(ReadOnlySpan<byte> body) => service.IsEnough(body);

        public Task HandleAsync(Http2Stream stream) => origin.Run(service.HandleAsync, stream);
    }
}
