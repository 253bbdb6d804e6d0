using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// The part of Vault's HTTP API that the CA provider uses, on its own host of the in-memory network. It accepts any token, and has no
/// policies: <c>tests/Interop</c> checks the provider against real Vault. Thread safe.
/// </summary>
internal sealed class FakeVault(VirtualCluster cluster) : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private static readonly IPEndPoint EndPoint = new(new IPAddress([10, 0, 0, 200]), 8200);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, FakePkiMount> _mounts = [];
    private MemoryHost? _host;
    private KestrelServer? _server;

    public static string Address => $"http://{EndPoint}";

    /// <summary>While set, every request fails with status 503.</summary>
    public bool IsSealed { get; set; }

    public async Task StartAsync()
    {
        _host = cluster.Network.AddHost(EndPoint.Address, cluster.Time);
        _server = await MemoryHttpServer.StartAsync(_host, EndPoint, this);
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public async Task ProcessRequestAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        JsonElement body = JsonElement.Parse(await reader.ReadToEndAsync() is { Length: > 0 } json ? json : "{}");
        FakeVaultResponse response;
        lock (_gate) response = Handle(context.Request.Method, context.Request.Path.Value!.Split('/')[2..], body);
        context.Response.StatusCode = response.Status;
        if (response.Body.Length > 0) await context.Response.WriteAsync(response.Body);
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public async ValueTask DisposeAsync()
    {
        _host?.Kill();
        if (_server is not null) await _server.StopAsync(new CancellationToken(canceled: true));
        _server?.Dispose();
    }

    private FakeVaultResponse Handle(string method, string[] path, JsonElement body) => (method, path) switch
    {
        _ when IsSealed => FakeVaultResponse.Error(503, "Vault is sealed"),
        ("GET", ["auth", "token", "lookup-self"]) => FakeVaultResponse.Data(new { ttl = 0, creation_ttl = 0, renewable = false }),
        ("POST", ["sys", "mounts", var name]) => _mounts.TryAdd(name, new FakePkiMount(cluster.Time))
            ? FakeVaultResponse.Empty : FakeVaultResponse.Error(400, $"path is already in use at {name}/"),
        ("POST", ["sys", "mounts", _, "tune"]) => FakeVaultResponse.Empty,
        ("DELETE", ["sys", "mounts", var name]) => Unmount(name),
        (_, [var name, .. var rest]) when _mounts.TryGetValue(name, out FakePkiMount? mount) => mount.Handle(method, rest, body),
        _ => FakeVaultResponse.Error(404, "no handler for route"),
    };

    private FakeVaultResponse Unmount(string name)
    {
        _mounts.Remove(name);
        return FakeVaultResponse.Empty;
    }
}

internal readonly record struct FakeVaultResponse(int Status, string Body)
{
    public static FakeVaultResponse Empty => new(204, "");

    public static FakeVaultResponse Data(object data) => new(200, JsonSerializer.Serialize(new { data }));

    public static FakeVaultResponse Error(int status, string message) =>
        new(status, JsonSerializer.Serialize(new { errors = new[] { message } }));
}
