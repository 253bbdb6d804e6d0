using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl translate-rules</c>: translates legacy ACL rules to the current syntax.</summary>
internal sealed class AclTranslateRulesCommand : ClientCommand
{
    private readonly Flag<bool> _accessor;
    private readonly Flag<bool> _secret;

    public AclTranslateRulesCommand()
        : base(ClientFlagSets.Server)
    {
        _accessor = Flags.Bool("token-accessor", "TRANSLATE is the AccessorID of a legacy token, whose rules are translated");
        _secret = Flags.Bool("token-secret", "TRANSLATE is the SecretID of a legacy token, whose rules are translated");
    }

    public override string Name => "acl translate-rules";

    public override string Synopsis => "Converts legacy ACL rules to policy rules";

    protected override string Usage => """
        Usage: consul-fast acl translate-rules [options] TRANSLATE

          Translates legacy rules to the current syntax. TRANSLATE is the rules text,
          @FILE to read a file, or - to read standard input.

              $ consul-fast acl translate-rules 'key "shop/" { policy = "read" }'
              $ consul-fast acl translate-rules -token-accessor 7c1e52a0
        """;

    /// <summary>The rules argument is arbitrary text and may look like a flag.</summary>
    protected override int FreeArguments => 1;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_accessor.Value && _secret.Value) return context.Fail("Error - cannot specify both -token-secret and -token-accessor");
        if (arguments.Length == 0) return context.Fail("Error! Missing TRANSLATE argument");
        if (arguments.Length > 1) return context.Fail($"Error! Too many arguments: expected 1 got {arguments.Length}");
        (string rules, string? error) = await TextInput.ReadRulesAsync(arguments[0], context);
        if (error is not null) return context.Fail($"Error! {error}");
        if (_accessor.Value || _secret.Value)
        {
            using ConsulClient? client = Connect(context);
            if (client is null) return ExitCode.Error;
            (rules, error) = await new LegacyRules(client, Shared.Resolve(context)).ReadAsync(rules.Trim(), _secret.Value);
            if (error is not null) return context.Fail(error);
        }

        if (!RuleTranslator.TryTranslate(rules, out string translated, out string problem))
            return context.Fail($"Error translating rules: {problem}");
        context.Out.WriteLine(translated);
        return ExitCode.Success;
    }
}
