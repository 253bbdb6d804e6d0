using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Makes random changes to the local catalog and its exports. Every written value has a unique mark, and a reference model tracks the
/// marks that each peer may learn.
/// </summary>
internal sealed partial class LocalCatalog(PeeredServer server, Random random)
{
    private static readonly string[] s_nodes = ["n1", "n2", "n3"], s_services = ["web", "db", "cache"];

    private readonly Dictionary<string, string[]> _nodeMarks = [];
    private readonly Dictionary<(string Node, string Service), string[]> _instanceMarks = [];
    private readonly Dictionary<string, string[]> _exports = new() { ["east"] = [], ["north"] = [], ["absent"] = [] };
    private readonly HashSet<(string Peer, string Mark)> _disclosed = [];
    private int _lastMark;

    /// <summary>Matches the marks: words, and addresses of a fixed length.</summary>
    [GeneratedRegex(@"mark\d+x|10\.1\.1\d\d\.1\d\d")]
    public static partial Regex Marks();

    /// <summary>Returns a node's ID, which the peers use as well.</summary>
    public static string GetNodeId(string node) => node is ['n', char digit] ? $"{new Guid(new string(digit, 32))}" : "";

    /// <summary>Returns a new mark, which no peer may learn unless it becomes part of an exported instance.</summary>
    public string CreateMark() => $"mark{++_lastMark}x";

    /// <summary>Returns the marks of the instances that are exported to a peer now, and of their nodes.</summary>
    public IEnumerable<string> GetExported(string peer) => _instanceMarks
        .Where(instance => _exports[peer].Contains("*") || _exports[peer].Contains(instance.Key.Service))
        .SelectMany(instance => instance.Value.Concat(_nodeMarks[instance.Key.Node]));

    public bool WasExported(string peer, string mark) => _disclosed.Contains((peer, mark));

    /// <summary>Makes random changes, and ends with an instance and a sidecar of <c>web</c>, which every peer imports.</summary>
    public async Task ChangeAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            string node = random.Pick(s_nodes), service = random.Pick(s_services);
            await (random.Next(10) switch
            {
                < 3 => RegisterAsync(node, service),
                3 => RegisterAsync(node, CreateMark()),
                4 => RegisterSidecarAsync(node, service),
                5 => DeregisterAsync(node, service),
                6 => DeregisterAsync(node, service: null),
                _ => ExportAsync(),
            });
        }

        await RegisterAsync("n1", "web");
        await RegisterSidecarAsync("n1", "web");
        await ExportAsync("web");
    }

    private string CreateAddress() => $"10.1.{100 + (++_lastMark / 100)}.{100 + (_lastMark % 100)}";

    private Task RegisterAsync(string node, string name)
    {
        string[] marks = _instanceMarks[(node, name)] =
            [CreateMark(), CreateMark(), CreateAddress(), .. s_services.Contains(name) ? [] : new[] { name }];
        return RegisterAsync(
            node, name, new { Service = name, Tags = marks[..1], Meta = new { key = marks[1] }, Address = marks[2], Port = 80 });
    }

    /// <summary>A peer learns that the service has a proxy, but nothing about the proxy.</summary>
    private Task RegisterSidecarAsync(string node, string destination) => RegisterAsync(node, $"{destination}-sidecar-proxy", new
    {
        Kind = "connect-proxy",
        Service = $"{destination}-sidecar-proxy",
        Tags = new[] { CreateMark() },
        Address = CreateAddress(),
        Port = 20_000,
        Proxy = new { DestinationServiceName = destination, Config = new { key = CreateMark() } },
    });

    /// <summary>A peer learns the status of a check, but nothing else about it.</summary>
    private Task RegisterAsync(string node, string serviceId, object service)
    {
        string[] marks = _nodeMarks[node] = [CreateAddress(), CreateMark()];
        string checkedId = random.Pick([serviceId, ""]);
        return WriteAsync("catalog/register", new
        {
            ID = GetNodeId(node),
            Node = node,
            Address = marks[0],
            NodeMeta = new { key = marks[1] },
            Service = service,
            Check = new { Name = CreateMark(), Notes = CreateMark(), Output = CreateMark(), Status = "passing", ServiceID = checkedId },
        });
    }

    private Task DeregisterAsync(string node, string? service)
    {
        foreach (var key in _instanceMarks.Keys.Where(key => key.Node == node && key.Service == (service ?? key.Service)).ToArray())
            _instanceMarks.Remove(key);
        return WriteAsync("catalog/deregister", new { Node = node, ServiceID = service ?? "" });
    }

    private Task ExportAsync(params string[] always)
    {
        foreach (string peer in _exports.Keys.ToArray())
            _exports[peer] = [.. s_services.Append("*").Where(_ => random.Next(4) == 0).Union(always)];
        var services = _exports.SelectMany(static peer => peer.Value, static (peer, name) => (Peer: peer.Key, Name: name))
            .GroupBy(static export => export.Name, static export => new { export.Peer })
            .Select(static consumers => new { Name = consumers.Key, Consumers = consumers.ToArray() });
        return WriteAsync("config", new { Kind = "exported-services", Name = "default", Services = services });
    }

    private async Task WriteAsync(string path, object body)
    {
        _disclosed.UnionWith(_exports.Keys.SelectMany(GetExported, static (peer, mark) => (peer, mark)));
        await server.WriteAsync("PUT", $"/v1/{path}", body);
    }
}
