using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary><c>consul doctor</c>: diagnoses cluster problems and suggests commands to fix them.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    private const int ProbeSeconds = 5;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromMinutes(5);

    private readonly Flag<string> _format;
    private readonly Flag<string> _only;
    private readonly Flag<long> _timeout;
    private readonly Flag<bool> _wait;

    public DoctorCommand()
        : base(ClientFlagSets.Server)
    {
        _format = Flags.String("format", "Output format {pretty|json}.", "pretty");
        _only = Flags.String(
            "only", $"Comma-separated `areas` to check: {Areas.Choices}. cluster means membership and quorum. All areas by default.");
        _timeout = Flags.Duration("timeout", "How long -wait retries before it fails. 0 waits indefinitely.", 5 * GoDuration.Minute);
        _wait = Flags.Bool("wait", "Retry every second until no problem remains, even while the agent is unreachable.");
    }

    public override string Name => "doctor";

    public override string Synopsis => "Diagnoses problems in a cluster";

    protected override string Usage => """
        Usage: consul-fast doctor [options]

          Checks a running cluster through one of its agents: quorum, missing servers,
          disk space, backups, clock skew, every agent's certificate and CA, gossip
          keys, versions, federated datacenters, peerings, unhealthy services, and what
          slows the servers down. On that agent, it also checks membership, security
          settings, the DNS token, ignored settings and rejected registrations. Causes
          are listed before their symptoms. Where possible, a finding includes a command
          that fixes or explains the problem.

          The exit code is 2 if a finding is CRITICAL or a WARNING, otherwise 1 if a
          check could not run (UNKNOWN), and otherwise 0. An ADVISORY, such as missing
          TLS or a service that has lost only some instances, does not affect it.

          With ACLs, the token requires read access to operator, keyring, and all
          agents, nodes and services. For -only=cluster, operator:read is enough.

              $ consul-fast doctor
              $ consul-fast doctor -http-addr=10.0.0.1:8500 -format=json

          During a rolling upgrade, wait until the next server may be restarted:

              $ consul-fast doctor -wait -only=cluster -timeout=10m
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        if (!Areas.TryParse(_only.Value, out HashSet<string> areas, out string error)) return context.Fail(error);
        if (_timeout.IsSet && !_wait.Value) return context.Fail("-timeout requires -wait");
        if (_timeout.Value < 0) return context.Fail("-timeout must not be negative");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Diagnosis diagnosis = _wait.Value ? await WaitAsync(DiagnoseAsync, areas, context) : await DiagnoseAsync(context.Cancellation);
        string report = _format.Value == "json" ? diagnosis.ToJson() : diagnosis.ToText();
        context.Out.WriteLine(report.Length > 0 ? report : "No problems found");
        return diagnosis.Exit;

        async Task<Diagnosis> DiagnoseAsync(CancellationToken cancellation)
        {
            var result = new Diagnosis(areas);
            using ConsulClient? other = await FailOverAsync(client, Shared.GetOtherServers(context), result, cancellation);
            ConsulClient used = other ?? client;
            IEnumerable<(string, string)> flags = Shared.ConnectionFlags;
            if (other is not null) flags = flags.Prepend(("http-addr", other.Settings.Address));
            var requests = new DoctorClient(used.GetAsync, Shared.Datacenter, TimeProvider.System, cancellation)
            {
                Certificate = used.Certificate is { } certificate ? (certificate, used.Settings.ClientCert) : null,
            };
            await new DoctorChecks(requests, result, new Remedies(context.Program, flags, used.Settings)).RunAsync();
            CheckClock(used.ClockAhead, result);
            return result;
        }
    }

    /// <summary>The other checks compare only servers, and judge expiry by this host's clock.</summary>
    private static void CheckClock(TimeSpan agentAhead, Diagnosis diagnosis)
    {
        if (agentAhead.Duration() <= s_clockTolerance) return;
        string side = agentAhead > TimeSpan.Zero ? "ahead of" : "behind";
        diagnosis.AddCause(
            Areas.Clocks, $"the agent's clock is {GoDuration.Format(agentAhead.Duration())} {side} this host's. Correct the wrong one",
            Remedies.SyncClock);
    }

    /// <summary>If the client's server is unreachable and another one responds, reports that and returns a client for it.</summary>
    private static async Task<ConsulClient?> FailOverAsync(
        ConsulClient client, string[] others, Diagnosis diagnosis, CancellationToken cancellation)
    {
        if (others.Length == 0 || await ProbeAsync(client) is not { Status: 0, Error: var error }) return null;
        foreach (string address in others)
        {
            if (!ConsulClient.TryCreate(client.Settings with { Address = address }, out ConsulClient? other, out _)) continue;
            if ((await ProbeAsync(other!)).Status == 0)
            {
                other!.Dispose();
                continue;
            }

            diagnosis.AddWarning(
                Areas.Membership, $"{client.Settings.Address} is unreachable, so these checks used {address}: {error}",
                $"export CONSUL_HTTP_ADDR={ShellText.Quote(address)}");
            return other;
        }

        return null;

        Task<Reply> ProbeAsync(ConsulClient server) => new DoctorClient(server.GetAsync, datacenter: "", TimeProvider.System, cancellation)
            .GetAsync("/v1/status/leader", timeoutSeconds: ProbeSeconds);
    }

    /// <summary>Retries until a diagnosis has no problems or the timeout expires. Returns the last complete diagnosis.</summary>
    private async Task<Diagnosis> WaitAsync(
        Func<CancellationToken, Task<Diagnosis>> diagnose, HashSet<string> areas, CommandContext context)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        if (_timeout.Value > 0) deadline.CancelAfter((int)Math.Min(_timeout.Value / GoDuration.Millisecond, int.MaxValue));
        var last = new Diagnosis(areas);
        last.MarkUnknown(Areas.All, "the checks did not finish before the timeout");
        try
        {
            while (true)
            {
                Diagnosis next = await diagnose(deadline.Token);
                if (next.Exit == ExitCode.Success) return next;
                if (next.Summary != last.Summary) context.Error.WriteLine($"Waiting: {next.Summary}");
                last = next;
                await Task.Delay(s_retryInterval, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested)
        {
            context.Error.WriteLine($"Timed out after {GoDuration.Format(_timeout.Value)}");
            return last;
        }
    }
}
