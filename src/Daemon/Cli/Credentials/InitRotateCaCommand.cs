using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>
/// <c>consul-fast init rotate-ca</c>: replaces a cluster's CA. The CA history records an unfinished rotation, so a second run resumes it.
/// </summary>
internal sealed class InitRotateCaCommand : CredentialsCommand
{
    private const int ShownObstacles = 10;
    private const long DefaultTimeoutNs = 300 * 1_000_000_000L;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(15);

    private readonly Flag<long> _timeout;
    private readonly Flag<bool> _force;
    private readonly Flag<bool> _keepsOld;
    private readonly Flag<bool> _finishes;
    private readonly Flag<List<string>> _servers;

    public InitRotateCaCommand()
    {
        _timeout = Flags.Duration("timeout", "How long to wait for the agents to get new certificates.", DefaultTimeoutNs);
        _force = Flags.Bool("force", "Retire the old CA after the wait, even if agents may still use it. Servers then reject them.");
        _keepsOld = Flags.Bool("keep-old", "Trust both CAs until -finish, so that HTTPS clients have time to get new certificates.");
        _finishes = Flags.Bool("finish", "Retire the old CA of an unfinished rotation. Never creates a CA.");
        _servers = Flags.Strings("server", "The `IP` address of a server that has a join token. Repeat it for each such server.");
    }

    public override string Name => "init rotate-ca";

    public override string Synopsis => "Replaces the cluster's CA without downtime";

    protected override string Usage => """
        Usage: consul-fast init rotate-ca [options]

          Creates a new CA, sends each server an issuer from it over HTTPS, waits until
          every running agent has a new certificate, and retires the old CA. It works
          in all datacenters of the cluster, and also after the old CA has expired.

          If an agent keeps its old certificate, the command says what to do and leaves
          both CAs trusted. Run it again to resume.

          For a planned rotation, replace the client certificates of Prometheus and of
          your applications between these two commands:

              $ consul-fast init rotate-ca -keep-old
              $ consul-fast init rotate-ca -finish

          After a leak, retire the old CA immediately:

              $ consul-fast init rotate-ca

          Name the servers that have a join token, because a thief can pose as a server
          in gossip. The command also replaces DIR/server.token:

              $ consul-fast init rotate-ca -server=10.0.0.1 -server=10.0.0.2 \
                  -server=10.0.0.3
        """;

    protected override async Task RunAsync(
        string[] arguments, ClusterDirectory directory, ClusterCa ca, List<HostCredentials> hosts, CommandContext context)
    {
        if (arguments.Length > 0) throw new CommandException($"Unexpected argument {GoText.Quote(arguments[0])}.");
        HostIdentity[] servers = ListServers(directory, hosts);
        if (_keepsOld.Value && (_finishes.Value || _force.Value))
            throw new CommandException("-keep-old cannot be combined with -finish or -force, which retire the old CA.");
        bool resumes = ca.History is { IsRotating: true };
        if (_finishes.Value && !resumes)
        {
            throw new CommandException("No rotation is unfinished in this directory. "
                + "If a server still trusts the old CA, run \"consul-fast init renew NAME\".");
        }

        if (ca.History is not null && ca.NotAfter > DateTime.UtcNow)
        {
            // The current history changes nothing on a server, but one with a later history rejects it before any file is replaced.
            using var check = new CaRotation(directory, ca, servers);
            await check.SendIssuersAsync();
        }

        if (!resumes) ca.StartRotation(directory.Admin, Days);
        ReplaceFiles(directory, ca, hosts);
        if (_servers.IsSet) new ServerTokenFile(directory, _keepsOld.Value ? context.Out : TextWriter.Null).ReplaceIssuer(ca);
        string id = CertificateChains.GetKeyId(ca.History!.Newest);
        context.Out.WriteLine($"1/3 {(resumes ? "Resuming the rotation to" : "Created")} the CA {id}, which expires at {ca.NotAfter:u}");

        using var rotation = new CaRotation(directory, ca, servers);
        context.Out.WriteLine("2/3 Waiting until every running agent has a certificate from it");
        await WaitAsync(rotation, directory, context);
        if (!_keepsOld.Value)
        {
            await RetireAsync(rotation, directory, ca, hosts, context);
            return;
        }

        WarnAboutServers(await rotation.SendIssuersAsync(), directory, context.Error);
        context.Out.WriteLine($"""
            3/3 Both CAs remain trusted
            Back up {directory.Admin} again. Give {directory.CaFile} and new client certificates to the programs that use HTTPS.
            Then run: consul-fast init rotate-ca -finish
            """);
    }

    /// <summary>A server with a join token has its address as its name.</summary>
    private HostIdentity[] ListServers(ClusterDirectory directory, List<HostCredentials> hosts)
    {
        ClusterDescription cluster = directory.ReadCluster();
        if (cluster.HasServerToken != _servers.IsSet)
        {
            throw new CommandException(_servers.IsSet ? "-server is only for a cluster whose servers have a join token."
                : "Name each server with -server=IP. Take the addresses from your own records, because a thief can pose as a server.");
        }

        HostIdentity[] servers =
        [
            .. hosts.Select(static host => host.Identity).Where(static host => host.IsServer),
            .. _servers.Value.Select(static text => NewHost.ParseHostAddress("-server", text)).Distinct()
                .Select(address => new HostIdentity(address.ToString(), cluster.Primary.Name, address, IsServer: true)),
        ];
        return servers.Length > 0 ? servers : throw new CommandException($"{directory.Hosts} has no server.");
    }

    private async Task RetireAsync(
        CaRotation rotation, ClusterDirectory directory, ClusterCa ca, List<HostCredentials> hosts, CommandContext context)
    {
        ca.FinishRotation(directory.Admin);
        ReplaceFiles(directory, ca, hosts);
        if (_servers.IsSet) new ServerTokenFile(directory, context.Out).ReplaceIssuer(ca);
        Dictionary<string, string> failed = await rotation.SendIssuersAsync();
        context.Out.WriteLine("3/3 Retired the old CA");
        if (!_finishes.Value)
        {
            context.Error.WriteLine("Warning: agents now reject HTTPS client certificates from the old CA. Create new ones with "
                + "\"consul-fast tls cert create -cli\". For a planned rotation, use -keep-old.");
        }

        WarnAboutServers(failed, directory, context.Error);
        context.Out.WriteLine($"Back up {directory.Admin} again, and give {directory.CaFile} to the programs that use HTTPS.");
    }

    /// <param name="failed">The errors by server name.</param>
    private static void WarnAboutServers(Dictionary<string, string> failed, ClusterDirectory directory, TextWriter errors)
    {
        foreach ((string server, string error) in failed)
        {
            errors.WriteLine($"Warning: {server} was not updated: {error}");
            errors.WriteLine(!Directory.Exists(directory.GetHostDirectory(server)) ? $"Start it with the new {directory.ServerTokenFile}."
                : $"Once it runs: consul-fast init renew {server}\nAlternatively, copy {directory.GetHostDirectory(server)} to it.");
        }
    }

    private async Task WaitAsync(CaRotation rotation, ClusterDirectory directory, CommandContext context)
    {
        var waiting = Stopwatch.StartNew();
        (TimeSpan timeout, TimeSpan nextReport) = (GoDuration.ToTimeSpan(_timeout.Value), s_progressInterval);
        List<RotationObstacle> obstacles;
        while ((obstacles = await rotation.AdvanceAsync()).Exists(static each => each.IsTemporary) && waiting.Elapsed < timeout)
        {
            if (waiting.Elapsed >= nextReport)
            {
                context.Out.WriteLine(Format(obstacles));
                nextReport = waiting.Elapsed + s_progressInterval;
            }

            await Task.Delay(s_pollInterval, context.Cancellation);
        }

        if (obstacles.Count == 0) return;
        if (_force.Value)
        {
            context.Error.WriteLine($"Warning: continuing because of -force, although:\n{Format(obstacles)}");
            return;
        }

        throw new CommandException($"""
            The rotation is not finished, so both CAs remain trusted:
            {Format(obstacles)}
            Copy the directory in {directory.Hosts} to each host that does not renew its certificate, and restart its agent.
            Then run this command again. For agents that do not report their certificate, add -force once they have new files.
            """);
    }

    private static string Format(List<RotationObstacle> obstacles) =>
        string.Join('\n', obstacles.Take(ShownObstacles).Select(static each => $"    {each.Subject}: {each.Reason}"))
        + (obstacles.Count > ShownObstacles ? $"\n    and {obstacles.Count - ShownObstacles} more" : "");
}
