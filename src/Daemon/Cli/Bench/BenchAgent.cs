using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The settings of the agent under test, from <c>/v1/agent/self</c>. A limit of 0 is unlimited or not reported.</summary>
internal sealed class BenchAgent
{
    private BenchAgent(JsonElement root, IPAddress? address)
    {
        JsonElement config = root.Field("DebugConfig");
        Address = address;
        (Product, Version) = root.Field("Stats").Field("build").Text("version_consul_fast") is { Length: > 0 } own ? ("Consul.Fast", own)
            : root.Field("Config").Text("Version") is { Length: > 0 } theirs ? ("Consul", theirs) : ("", "");
        Datacenter = root.Field("Config").Text("Datacenter");
        IsServer = root.Field("Config").Flag("Server");
        Member = ClusterMember.Read(root.Field("Member"));
        Cores = int.TryParse(root.Field("Stats").Field("runtime").Text("max_procs"), CultureInfo.InvariantCulture, out int cores)
            ? cores : 0;
        HasSettings = config.ValueKind == JsonValueKind.Object;
        Domain = config.Text("DNSDomain");
        DnsAddresses = [.. config.Items("DNSAddrs")
            .Select(static url => url.Text().Split("://") is ["udp", var text] && IPEndPoint.TryParse(text, out var found) ? found : null)
            .OfType<IPEndPoint>()];
        RpcLimit = (long)config.Field("RPCMaxConnsPerClient").Real();
        string loopbackLimit = root.Field("Stats").Field("limits").Text("http_max_conns_per_loopback_client");
        HttpLimit = address is null ? 0
            : IsLocal && long.TryParse(loopbackLimit, CultureInfo.InvariantCulture, out long limit) ? limit
            : (long)config.Field("HTTPMaxConnsPerClient").Real();
        VerifiesServerName = IsTlsSet("VerifyServerHostname");
        UsesRpcTls = VerifiesServerName || IsTlsSet("VerifyOutgoing") || config.Flag("AutoEncryptTLS")
            || (IsServer && (IsTlsSet("VerifyIncoming") || IsTlsSet("VerifyIncomingRPC")));

        // Consul 1.12 moved these settings into a block.
        bool IsTlsSet(string name) => config.Flag(name) || config.Field("TLS").Field("InternalRPC").Flag(name);
    }

    /// <summary>The address that this host connects to; null for a Unix socket.</summary>
    public IPAddress? Address { get; }

    public bool IsLocal => Address is null || IPAddress.IsLoopback(Address);

    /// <summary>Empty, like the version, if the agent reports neither.</summary>
    public string Product { get; }

    public string Version { get; }

    public string Datacenter { get; }

    public bool IsServer { get; }

    public ClusterMember Member { get; }

    /// <summary>The cores that the agent may use; 0 if it does not report them.</summary>
    public int Cores { get; }

    /// <summary>Whether the agent reports its configuration. If not, its TLS settings read as false.</summary>
    public bool HasSettings { get; }

    public string Domain { get; }

    public IPEndPoint[] DnsAddresses { get; }

    /// <summary>The HTTP connections that the agent accepts from this host.</summary>
    public long HttpLimit { get; }

    public long RpcLimit { get; }

    public bool UsesRpcTls { get; }

    public bool VerifiesServerName { get; }

    /// <summary>Returns null if the agent responds, but not with its settings.</summary>
    public static async Task<BenchAgent?> ReadAsync(BenchTarget target, bool isRequired)
    {
        Reply reply = await target.GetAsync("/v1/agent/self");
        IPAddress? address = reply.Status == 200 ? await FindAddressAsync(target) : null;
        if (reply.TryRead(root => new BenchAgent(root, address), out BenchAgent? agent, out string error)) return agent;
        if (!isRequired && reply.Status != 0) return null;
        string hint = reply.Status == 403 ? $" (-work={target.Flags.Work} needs agent:read)" : "";
        throw new CallFailedException($"failed to read the agent's settings: {error}{hint}");
    }

    private static async Task<IPAddress?> FindAddressAsync(BenchTarget target)
    {
        AgentAddress address = target.Address;
        if (address.SocketPath is not null) return null;
        Uri uri = address.GetUri("/");
        using Socket socket = await Dialer.ConnectAsync(address.Dialled(uri.Host, uri.Port).Host, uri.Port, target.Interrupted);
        IPAddress remote = Dialer.GetRemoteEndPoint(socket).Address;
        return remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
    }
}
