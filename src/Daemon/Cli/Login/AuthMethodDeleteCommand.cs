using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method delete</c></summary>
internal sealed class AuthMethodDeleteCommand : ClientCommand
{
    private readonly Flag<string> _name;

    public AuthMethodDeleteCommand()
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace) =>
        _name = Flags.String("name", "Name of the auth method. Required.");

    public override string Name => "acl auth-method delete";

    public override string Synopsis => "Delete an ACL auth method";

    protected override string Usage => """
        Usage: consul-fast acl auth-method delete -name NAME [options]

          Deletes an auth method, its binding rules and all tokens created through it.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string name = _name.Value;
        if (name.Length == 0) return context.Fail("Must specify the -name parameter");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.DeleteAsync("/v1/acl/auth-method/" + Uri.EscapeDataString(name), new QueryText());
        if (reply.Error is { } error) return context.Fail($"Error deleting auth method {GoText.Quote(name)}: {error}");
        context.Out.WriteLine($"Auth method {GoText.Quote(name)} deleted successfully");
        return ExitCode.Success;
    }
}
