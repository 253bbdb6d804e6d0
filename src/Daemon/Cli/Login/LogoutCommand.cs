using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul logout</c>: destroys a token created by <c>consul login</c>.</summary>
internal sealed class LogoutCommand() : ClientCommand(ClientFlagSets.Client | ClientFlagSets.Server)
{
    public override string Name => "logout";

    public override string Synopsis => "Revokes a token that login has obtained";

    protected override string Usage => """
        Usage: consul-fast logout [options]

          Destroys the token used for this request. The token must have been created by
          "consul-fast login".
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) return context.Fail("Should have no non-flag arguments.");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/acl/logout", null);
        return reply.Error is { } error ? context.Fail($"Error destroying token: {error}") : ExitCode.Success;
    }
}
