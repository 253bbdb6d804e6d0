using System.Diagnostics;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.JoinTokens;

/// <summary><c>consul-fast join-token create</c>.</summary>
internal sealed class JoinTokenCreateCommand : JoinTokenCommand
{
    /// <summary>The servers' limit for all ACL tokens.</summary>
    private const long TtlMax = 24 * GoDuration.Hour;

    private static readonly TimeSpan s_replicationTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Flag<long> _ttl;
    private readonly Flag<string> _description;

    public JoinTokenCreateCommand()
    {
        _ttl = Flags.Duration("ttl", "How long the token admits hosts: from 1m to 24h, or 0 for no limit.", TtlMax);
        _description = Flags.String("description", "A note on which hosts use the token.");
    }

    public override string Name => "join-token create";

    public override string Synopsis => "Creates a token with which client agents join";

    protected override string Usage => """
        Usage: consul-fast join-token create [options]

          Prints a client token for acl.join_token, which cannot be shown again. It is
          valid in the datacenter of the agent at -http-addr. The cluster must be from
          "consul-fast init". The command needs acl:write and agent:read, and the
          cluster's CA in -ca-file or CONSUL_CACERT.

              $ consul-fast join-token create -ttl=1h > client.token
              $ consul-fast join-token create -ttl=0 -description="web servers"
        """;

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string[] TextFlags => ["description"];

    protected override bool UsesCryptography => true;

    protected override async Task RunAsync(ConsulClient client, string[] arguments, CommandContext context)
    {
        if (_ttl.Value is not (0 or (>= GoDuration.Minute and <= TtlMax))) throw new CommandException("-ttl must be from 1m to 24h, or 0.");
        if (client.Settings.CaFile is not { Length: > 0 } caFile)
            throw new CommandException("The token must identify the cluster's CA. Load admin/env.sh, or pass -ca-file.");

        // During a rotation, the file lists the new CA first.
        string caHash = JoinCertificates.HashCa(CertificateChains.Parse(CertificatePair.Read(caFile, "CA", "-ca-file"), caFile)[0]);
        string datacenter = RunningCluster.Read(
            await client.GetAsync("/v1/agent/self"), static root => root.Field("Config").Text("Datacenter"), "reading the datacenter");
        await EnsurePolicyAsync(client, context.Cancellation);
        var request = new AclToken
        {
            Description = _description.Value,
            Local = true,
            Policies = [new AclLink(Id: "", JoinTokenRules.PolicyName)],
            ExpirationTtlNs = _ttl.Value,
        };
        using var body = new StringContent(CliJson.Text(writer => RecordJson.Write(writer, request)));
        Reply reply = await client.PutAsync("/v1/acl/token", body: body);
        AclToken created = RunningCluster.Read(reply, static root => AclText.Read(root, RecordInput.AclToken), "creating the token");
        context.Out.WriteLine(JoinTokenText.Format(new JoinToken
        {
            Datacenter = datacenter,
            JoinSecret = created.SecretId,
            CaHash = caHash,
            Expiry = created.Expires ? new DateTimeOffset(created.ExpirationTime!.Value.ToUtc()).ToUnixTimeSeconds() : 0,
        }));
        context.Error.WriteLine($"Created the join token {created.AccessorId}.");
    }

    /// <summary>A secondary datacenter can link a new policy only once it has replicated it.</summary>
    private static async Task EnsurePolicyAsync(ConsulClient client, CancellationToken cancellation)
    {
        await HostTokenClient.EnsurePolicyAsync(client, JoinTokenRules.PolicyName, JoinTokenRules.PolicyDescription, rules: "");
        for (var waiting = Stopwatch.StartNew(); !await HostTokenClient.HasPolicyAsync(client, JoinTokenRules.PolicyName);)
        {
            if (waiting.Elapsed > s_replicationTimeout)
                throw new CommandException($"The policy {JoinTokenRules.PolicyName} has not been replicated. Run \"consul-fast doctor\".");
            await Task.Delay(s_pollInterval, cancellation);
        }
    }
}
