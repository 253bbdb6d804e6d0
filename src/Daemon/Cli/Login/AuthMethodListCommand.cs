using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method list</c></summary>
internal sealed class AuthMethodListCommand : AuthMethodCommand
{
    public override string Name => "acl auth-method list";

    public override string Synopsis => "Lists ACL auth methods";

    protected override string Usage => """
        Usage: consul-fast acl auth-method list [options]

          Lists all auth methods, without their configuration.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        return Show(context, await client.GetAsync("/v1/acl/auth-methods"), "Failed to retrieve the auth method list", WriteList);
    }

    private static void WriteList(TextWriter output, JsonElement methods, bool hasIndexes)
    {
        foreach (JsonElement method in methods.Items())
        {
            output.WriteLine($"{method.Text("Name")}:");
            output.WriteLine($"   Type:         {method.Text("Type")}");
            if (method.Text("DisplayName") is { Length: > 0 } shown) output.WriteLine($"   DisplayName:  {TerminalText.Escape(shown)}");
            output.WriteLine($"   Description:  {TerminalText.Escape(method.Text("Description"))}");
            if (hasIndexes) WriteIndexes(output, method, "   ");
        }
    }
}
