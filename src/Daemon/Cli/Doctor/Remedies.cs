using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Builds the commands that findings suggest, so that they reach the same agent as <c>doctor</c>. Never prints a token.</summary>
/// <param name="program">The name that the user ran the binary by.</param>
/// <param name="connectionFlags">The connection flags on the command line. Environment variables need not be repeated.</param>
internal sealed class Remedies(string program, IEnumerable<(string Name, string Value)> connectionFlags, ClientSettings settings)
{
    public const string ShowLog = "journalctl -u consul-fast -n 50";
    public const string SyncClock = "timedatectl set-ntp true";

    private readonly string _flags = string.Concat(connectionFlags.Select(static flag => $" -{flag.Name}={ShellText.Quote(flag.Value)}"));

    /// <summary>Formats a command without connection flags.</summary>
    public string FormatLocal(string command) => $"{program} {command}";

    /// <summary>Formats a command that concerns the agent itself.</summary>
    /// <param name="arguments">Quoted flags and arguments, which follow the connection flags.</param>
    public string FormatForAgent(string command, string arguments = "") => $"{program} {command}{_flags} {arguments}".TrimEnd();

    /// <summary>Formats a command that accepts <c>-datacenter</c>.</summary>
    public string FormatForDatacenter(string command, string arguments = "") => FormatForAgent(
        command, settings.Datacenter.Length == 0 ? arguments : $"-datacenter={ShellText.Quote(settings.Datacenter)} {arguments}");

    /// <summary>Formats a <c>curl</c> command that reads from the HTTP API.</summary>
    /// <param name="path">An escaped path: <c>/v1/…</c>.</param>
    public string FormatCurl(string path)
    {
        if (!AgentAddress.TryRead(settings, out AgentAddress address, out _)) return "";
        List<string> words = ["curl"];
        string authority = address.SocketPath is null ? address.Authority : "localhost";
        AddOption("--unix-socket", address.SocketPath ?? "");
        if (address.Scheme == "https")
        {
            AddOption("--cacert", settings.CaFile);
            AddOption("--capath", settings.CaPath);
            AddOption("--cert", settings.ClientCert);
            AddOption("--key", settings.ClientKey);
            if (!settings.SslVerify) words.Add("--insecure");
            if (settings.TlsServerName.Length > 0)
            {
                // curl verifies the host name in the URL, so the real address goes into a separate option.
                AddOption("--connect-to", $"::{authority}");
                authority = settings.TlsServerName;
            }
        }

        if (settings.BasicAuth.Length > 0) words.Add("-u \"$CONSUL_HTTP_AUTH\"");
        if (settings.TokenFile.Length > 0) words.Add($"-H \"X-Consul-Token: $(cat {ShellText.Quote(settings.TokenFile)})\"");
        else if (settings.Token.Length > 0) words.Add("-H \"X-Consul-Token: $CONSUL_HTTP_TOKEN\"");
        QueryText query = new QueryText().Add("pretty").AddIf(settings.Datacenter.Length > 0, "dc", settings.Datacenter);
        words.Add(ShellText.Quote($"{address.Scheme}://{authority}{address.Prefix}{path}{query}"));
        return string.Join(' ', words);

        void AddOption(string option, string value)
        {
            if (value.Length > 0) words.Add($"{option} {ShellText.Quote(value)}");
        }
    }
}
