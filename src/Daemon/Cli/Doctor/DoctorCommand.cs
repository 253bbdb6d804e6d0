using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary><c>consul doctor</c>: diagnoses cluster problems and suggests commands to fix them.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    private readonly Flag<string> _format;

    public DoctorCommand()
        : base(ClientFlagSets.Server) => _format = Flags.String("format", "Output format {pretty|json}.", "pretty");

    public override string Name => "doctor";

    public override string Synopsis => "Diagnose problems in a cluster";

    protected override string Usage => """
        Usage: consul-fast doctor [options]

          Checks a running cluster through one of its agents: quorum and unreachable
          servers, disk space, clock skew, certificates, gossip keys, versions and stale
          service registrations. Also reports this agent's ignored settings and any of
          its registrations that the catalog rejects. Where possible, each finding
          includes a command that fixes the problem.

          The exit code is 0 if no problems were found, 2 if there are findings, and 1
          if there are no findings but some checks could not be run (shown as UNSEEN).

              $ consul-fast doctor
              $ consul-fast doctor -http-addr=10.0.0.1:8500 -format=json
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var diagnosis = new Diagnosis();
        Reply leader = await client.GetAsync("/v1/status/leader");
        if (leader.Status == 0)
        {
            diagnosis.CannotSee("everything", $"cannot reach the agent: {leader.Error}");
        }
        else
        {
            await ServerExamination.RunAsync(client, diagnosis);
            await AgentExamination.RunAsync(client, diagnosis);
            await KeyringExamination.RunAsync(client, diagnosis);
            await ServiceExamination.RunAsync(client, diagnosis);
        }

        context.Out.WriteLine(_format.Value == "json" ? diagnosis.ToJson() : diagnosis.ToText());
        return diagnosis.Exit;
    }
}
