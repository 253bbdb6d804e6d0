using System.Net;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>The flags with which <c>init renew</c> changes the addresses and DNS names of one host's certificate.</summary>
internal sealed class HostNameFlags(FlagSet flags)
{
    private const string Repeatable = "May be repeated. Replaces the earlier additional ones; an empty value removes them.";

    private readonly Flag<string> _address = flags.String("address", "The host's new `IP` address, for its certificate and its agent.hcl.");
    private readonly Flag<List<string>> _names = flags.Strings("additional-dnsname", $"A further DNS `name` of the host. {Repeatable}");

    private readonly Flag<List<string>> _addresses =
        flags.Strings("additional-ipaddress", $"A further `IP` address of the host. {Repeatable}");

    public bool IsSet => _address.IsSet || _names.IsSet || _addresses.IsSet;

    public bool HasAddress => _address.IsSet;

    /// <param name="all">The hosts of the cluster.</param>
    /// <exception cref="CommandException">A value is malformed, or belongs to another host.</exception>
    public HostCredentials Apply(HostCredentials host, IEnumerable<HostCredentials> all)
    {
        IPAddress? address = _address.IsSet ? NewHost.ParseHostAddress("-address", _address.Value) : null;
        HostIdentity[] others = [.. all.Where(each => each != host).Select(static each => each.Identity)];
        if (Array.Find(others, other => other.Address.Equals(address)) is { } owner)
            throw new CommandException($"{owner.Name} already has the address {address}.");
        IPAddress[]? addresses = ParseAll(_addresses, static text => NewHost.ParseHostAddress("-additional-ipaddress", text));
        HostCredentials changed = host.With(address, ParseAll(_names, ParseName), addresses);
        if (host.Identity.IsServer) return changed;
        var servers = new ServerIdentities(
            "consul", [.. others.Where(static other => other.IsServer).Select(static server => (server.Name, server.Address))]);
        string? forbidden = changed.Naming.DnsNames.FirstOrDefault(servers.IsServerName)
            ?? Array.Find(changed.Addresses, servers.IsServerAddress)?.ToString();
        return forbidden is null ? changed
            : throw new CommandException($"{forbidden} could identify a server, so the certificate of a client cannot have it.");
    }

    private static T[]? ParseAll<T>(Flag<List<string>> flag, Func<string, T> parse) =>
        flag.IsSet ? [.. flag.Value.Where(static text => text.Length > 0).Select(parse)] : null;

    private static string ParseName(string name) =>
        Uri.CheckHostName(name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name) == UriHostNameType.Dns ? name
            : throw new CommandException($"-additional-dnsname: {GoText.Quote(name)} is not a DNS name.");
}
