using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method read</c></summary>
internal sealed class AuthMethodReadCommand : AuthMethodCommand
{
    private readonly Flag<string> _name;

    public AuthMethodReadCommand() => _name = Flags.String("name", "Name of the auth method. Required.");

    public override string Name => "acl auth-method read";

    public override string Synopsis => "Read an ACL auth method";

    protected override string Usage => """
        Usage: consul-fast acl auth-method read -name NAME [options]

          Shows an auth method and its configuration.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string name = _name.Value;
        if (name.Length == 0) return context.Fail("Must specify the -name parameter");
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync(PathOf(name));
        return reply.Status == 404
            ? context.Fail(NotFound(name)) : Show(context, reply, $"Error reading auth method {GoText.Quote(name)}", Write);
    }
}
