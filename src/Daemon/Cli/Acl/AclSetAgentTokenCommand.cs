using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl set-agent-token</c>: sets one of the tokens that the agent itself uses.</summary>
internal sealed class AclSetAgentTokenCommand : ClientCommand
{
    private const string Types = "default, agent, dns, master, recovery, replication or config_file_service_registration";

    public AclSetAgentTokenCommand()
        : base(ClientFlagSets.Server)
    {
    }

    public override string Name => "acl set-agent-token";

    public override string Synopsis => "Gives a running agent one of its own tokens";

    protected override string Usage => """
        Usage: consul-fast acl set-agent-token [options] TYPE TOKEN

          Sets one of the tokens that the agent itself uses. Without
          acl.enable_token_persistence, the token is lost when the agent restarts, and
          also in a reload if the configuration has a token of that type.

            default       Used for requests, services and checks that have no token.
                          If unset, the anonymous token is used.

            agent         Used for the agent's internal operations. If unset, the
                          default token is used.

            dns           Used for DNS queries. If unset, the default token is used.

            master        Grants access to this agent when the servers are unavailable.
                          Also called recovery.

            replication   Used for replication from the primary datacenter.

            config_file_service_registration
                          Used for services and checks in configuration files that
                          have no token. If unset, the default token is used.

          TOKEN may also be @FILE to read a file, or - to read standard input.

              $ consul-fast acl set-agent-token agent @agent.token
              $ consul-fast acl set-agent-token dns - < dns.token
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        switch (arguments)
        {
            case []: return context.Fail("Error! Missing TYPE and TOKEN arguments");
            case [var only]: return context.Fail(GetPath(only) is null ? "Error! MISSING TYPE argument" : "Error! Missing TOKEN argument");
            case [_, _]: break;
            default: return context.Fail($"Error! Too many arguments: expected 2 got {arguments.Length}");
        }

        string type = arguments[0];
        (string token, string? unread) = await TextInput.ReadStringAsync(arguments[1], context);
        if (unread is not null) return context.Fail($"Error! {unread}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        if (GetPath(type) is not { } path) return context.Fail($"Unknown token type: use one of {Types}");
        using var body = new ByteArrayContent(Encode(token.Trim()));
        Reply reply = await client.PutAsync("/v1/agent/token/" + path, body: body);
        if (reply.Error is not null) return context.Fail($"Failed to set ACL token \"{type}\": {reply.Error}");
        // As in Consul, an empty token clears the agent's. An empty file or pipe more often comes from a command that failed.
        if (string.IsNullOrWhiteSpace(token) && arguments[1] is "-" or ['@', ..])
        {
            string source = arguments[1] == "-" ? "standard input" : $"the token file {arguments[1][1..]}";
            context.Error.WriteLine($"Warning: {source} is empty, so the agent's \"{type}\" token was cleared");
        }

        context.Out.WriteLine($"ACL token \"{type}\" set successfully");
        return ExitCode.Success;
    }

    private static string? GetPath(string type) => type switch
    {
        "default" or "agent" or "replication" or "dns" or "config_file_service_registration" => type,
        "master" or "recovery" => "agent_master",
        _ => null,
    };

    private static byte[] Encode(string token) => JsonBytes.EncodeObject(json => json.WriteString("Token", token));
}
