using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>The listeners and configuration sections of the HTTP interface. Immutable; a reload replaces it.</summary>
internal sealed record HttpOptions
{
    /// <summary>The listen addresses; empty disables the interface.</summary>
    public IReadOnlyList<HttpListenAddress> Listeners { get; init; } = [];

    /// <summary>Returns the token for requests that carry none; empty for anonymous.</summary>
    public Func<string> UserToken { get; init; } = static () => "";

    /// <summary>Queues expensive requests; null to run all requests immediately.</summary>
    public OverloadGuard? Overload { get; init; }

    /// <summary>The limit of the <see cref="WatchLimiter"/>.</summary>
    public long MaxWatches { get; init; } = long.MaxValue;

    /// <summary>Whether the <see cref="TlsConnectionLimiter"/> applies to new connections.</summary>
    public bool LimitsTlsConnections { get; init; }

    /// <summary>Must stay the same across reloads.</summary>
    public RequestMemory Memory { get; init; } = new(MemoryBudget.Process);

    /// <summary>Null to read all request bodies immediately.</summary>
    public BodyQueue? Bodies { get; init; }

    /// <summary>The clock for the timeouts of TLS handshakes and request heads.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public ApiVersion ApiVersion { get; init; } = ApiVersion.V110;

    public NodeConfig Node { get; init; } = new();

    public HttpConfig Http { get; init; } = new();

    public LimitConfig Limits { get; init; } = new();

    public AclConfig Acl { get; init; } = new();

    public UiConfig Ui { get; init; } = new();

    /// <summary>Bounds the large response bodies.</summary>
    public ReplyBudget Replies => Memory.Replies;

    /// <summary>The local datacenter.</summary>
    public string Datacenter => Node.Datacenter;

    /// <summary>The redirect target for <c>/</c> if the web UI is served; otherwise null.</summary>
    public string? UiPath => Ui.IsServed ? Ui.ContentPath : null;
}

/// <summary>A listen address: an IP endpoint or a Unix socket path.</summary>
internal sealed record HttpListenAddress
{
    /// <summary>Set for TCP. Port 0 selects any free port.</summary>
    public IPEndPoint? EndPoint { get; init; }

    /// <summary>Whether the listener serves HTTPS; TCP only.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Set for a Unix socket. An existing file at this path is removed first.</summary>
    public string? UnixPath { get; init; }

    /// <summary>The permissions of the socket file; null to leave them unchanged.</summary>
    public UnixFileMode? Mode { get; init; }

    /// <summary>The owner's name or UID; empty to leave it unchanged.</summary>
    public string User { get; init; } = "";

    /// <summary>The group's name or GID; empty to leave it unchanged.</summary>
    public string Group { get; init; } = "";
}
