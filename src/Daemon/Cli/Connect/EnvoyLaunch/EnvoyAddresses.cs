using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Envoy.Bootstrap;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;

/// <summary>Determines the addresses in the bootstrap. Methods throw <see cref="CommandException"/>.</summary>
internal static class EnvoyAddresses
{
    private const int DefaultGrpcPort = 8502;

    /// <summary>Determines how Envoy connects to the agent's gRPC port.</summary>
    /// <param name="address">The user's gRPC address, or empty to use the agent's port on localhost.</param>
    /// <param name="ca">The CA file and directory for gRPC. If both are empty, the CA of the HTTP API is used.</param>
    public static async Task<XdsConnection> FindAgentAsync(
        ConsulClient client, string address, (string File, string Directory) ca, CommandContext context)
    {
        (string scheme, string target) = address.Split("://", 2) is [var before, var after]
            ? (before.ToLowerInvariant(), after) : ("", address);
        if (scheme is not ("" or "http" or "https" or "unix")) throw new CommandException($"Unknown protocol scheme: {scheme}");
        bool hasCa = ca is not ("", "");
        bool? tls = scheme switch { "https" => true, "http" => false, "unix" when hasCa => true, _ => null };
        GrpcPorts? ports = tls is null ? await ReadPortsAsync(client, warn: address.Length == 0, context) : null;
        if (address.Length == 0) target = $"localhost:{ports?.Preferred ?? DefaultGrpcPort}";
        ServiceAddress endpoint = scheme == "unix" ? new("", 0) : await ResolveAsync(target, "agent", context.Cancellation);
        var connection = new XdsConnection(endpoint, scheme == "unix" ? target : "");
        if (!(tls ?? ports?.UsesTls(endpoint.Port) ?? client.UsesTls)) return connection;
        string pem = ReadCertificates(hasCa ? ca : (client.Settings.CaFile, client.Settings.CaPath), "gRPC");
        if (pem.Length == 0) context.Error.WriteLine("Warning: Envoy will not verify the agent's certificate. Set -grpc-ca-file.");
        return connection with { CaPem = pem };
    }

    /// <summary>Resolves <c>host:port</c>, because Envoy's static addresses must be IP addresses. Prefers IPv4.</summary>
    /// <param name="purpose">Names the address in errors.</param>
    public static async Task<ServiceAddress> ResolveAsync(string address, string purpose, CancellationToken cancellation)
    {
        string? error = HostPort.Divide(address, out string host, out string port);
        if (!ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number)) error ??= "invalid port";
        if (error is not null) throw new CommandException($"Invalid Consul HTTP address: address {address}: {error}");
        NameLookupResult names = await NameResolver.Cluster.ResolveAsync(host, cancellation);
        return names.Addresses.OrderBy(static ip => ip.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault() is { } resolved
            ? new ServiceAddress(resolved.ToString(), number)
            : throw new CommandException($"Failed to resolve {purpose} address: {names.Error}");
    }

    /// <returns>Null if the ports cannot be read; a service's token usually lacks agent:read.</returns>
    private static async Task<GrpcPorts?> ReadPortsAsync(ConsulClient client, bool warn, CommandContext context)
    {
        Reply reply = await client.GetAsync("/v1/agent/self");
        if (reply.TryRead(GrpcPorts.Read, out GrpcPorts? ports, out string error) && ports.Preferred > 0) return ports;
        if (warn)
        {
            string reason = ports is null ? $"cannot read the agent's gRPC port: {error}" : "the agent has no gRPC port (set ports.grpc)";
            context.Error.WriteLine($"Warning: {reason}. Envoy will connect to port {DefaultGrpcPort}; set -grpc-addr to change it.");
        }

        return null;
    }

    /// <summary>Returns the PEM text of a CA file, or else of all files in a directory.</summary>
    /// <param name="purpose">Names the CA in errors.</param>
    public static string ReadCertificates((string File, string Directory) ca, string purpose)
    {
        string path = ca.File.Length > 0 ? ca.File : ca.Directory;
        if (path.Length == 0) return "";
        try
        {
            string[] files = ca.File.Length > 0 ? [path] : Directory.GetFiles(path);
            string pem = string.Concat(files.Order(StringComparer.Ordinal).Select(static file => File.ReadAllText(file).TrimEnd() + "\n"));
            return pem.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal)
                ? PemText.Normalize(pem) : throw new CommandException($"Error loading the {purpose} CA: no certificate in {path}");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException($"Error loading the {purpose} CA: {GoErrors.File("open", path, ex)}");
        }
    }

    /// <summary>An agent's gRPC ports; a closed port is not positive.</summary>
    /// <param name="Legacy">The only port that Consul 1.10 reports. It may or may not use TLS.</param>
    private sealed record GrpcPorts(int Plaintext, int Tls, int Legacy)
    {
        public int Preferred => Tls > 0 ? Tls : Plaintext > 0 ? Plaintext : Legacy;

        public static GrpcPorts Read(JsonElement self)
        {
            JsonElement ports = self.Field("xDS").Field("Ports"), legacy = self.Field("DebugConfig").Field("GRPCPort");
            return new((int)ports.Field("Plaintext").Real(), (int)ports.Field("TLS").Real(), (int)legacy.Real());
        }

        /// <param name="port">Zero for a Unix socket, which is forwarded to one of the ports.</param>
        /// <returns>Null if the agent does not report it.</returns>
        public bool? UsesTls(long port) => Tls > 0 ? port == Tls || Plaintext <= 0 : Plaintext > 0 ? false : null;
    }
}
