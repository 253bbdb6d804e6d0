using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Connect.Redirect;

/// <summary>The NAT rules that send a network namespace's IPv4 TCP connections through its proxy. The chains have Consul's names.</summary>
/// <param name="ProxyUser">The ID or name of the user whose connections come from the proxy.</param>
internal sealed record RedirectRules(string ProxyUser, long InboundPort, long OutboundPort)
{
    private const string Inbound = "CONSUL_PROXY_INBOUND";
    private const string InboundRedirect = "CONSUL_PROXY_IN_REDIRECT";
    private const string Outbound = "CONSUL_PROXY_OUTPUT";
    private const string OutboundRedirect = "CONSUL_PROXY_REDIRECT";

    /// <summary>The rules that lead from the built-in chains to the proxy's chains.</summary>
    public static IReadOnlyList<string> Jumps { get; } = [$"PREROUTING -p tcp -j {Inbound}", $"OUTPUT -p tcp -j {Outbound}"];

    public IReadOnlyList<string> ExcludedInboundPorts { get; init; } = [];

    public IReadOnlyList<string> ExcludedOutboundPorts { get; init; } = [];

    public IReadOnlyList<string> ExcludedOutboundCidrs { get; init; } = [];

    public IReadOnlyList<string> ExcludedUsers { get; init; } = [];

    /// <summary>Returns the input for <c>iptables-restore --noflush</c>, which creates the chains or replaces their rules.</summary>
    /// <param name="jumps">The <see cref="Jumps"/> that do not exist yet.</param>
    /// <exception cref="CommandException">A value is not a single word.</exception>
    public string Format(IEnumerable<string> jumps)
    {
        string[] rules =
        [
            .. ExcludedInboundPorts.Select(static port => $"{Inbound} -p tcp --dport {Word(port)} -j RETURN"),
            $"{Inbound} -p tcp -j {InboundRedirect}",
            $"{InboundRedirect} -p tcp -j REDIRECT --to-ports {InboundPort}",
            .. ExcludedUsers.Append(ProxyUser).Select(static user => $"{Outbound} -m owner --uid-owner {Word(user)} -j RETURN"),
            .. ExcludedOutboundCidrs.Append("127.0.0.1/32").Select(static cidr => $"{Outbound} -d {Word(cidr)} -j RETURN"),
            .. ExcludedOutboundPorts.Select(static port => $"{Outbound} -p tcp --dport {Word(port)} -j RETURN"),
            $"{Outbound} -j {OutboundRedirect}",
            $"{OutboundRedirect} -p tcp -j REDIRECT --to-ports {OutboundPort}",
            .. jumps,
        ];
        string[] chains = [Inbound, InboundRedirect, Outbound, OutboundRedirect];
        IEnumerable<string> lines = chains.Select(static chain => $":{chain} - [0:0]").Concat(rules.Select(static rule => $"-A {rule}"));
        return $"*nat\n{string.Join('\n', lines)}\nCOMMIT\n";
    }

    /// <summary>Keeps a value from adding options or rules. iptables checks its meaning.</summary>
    private static string Word(string value) =>
        value is [not '-', ..] && value.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or ':' or '/' or ',' or '@')
            ? value : throw new CommandException($"{GoText.Quote(value)} is not a port, an address or a user");
}
