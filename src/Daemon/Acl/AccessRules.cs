using Consul.Fast.Daemon.Acl.Rules;

namespace Consul.Fast.Daemon.Acl;

/// <summary>The rules of one policy. Immutable, so that it can be part of any number of authorizers.</summary>
internal sealed class AccessRules
{
    /// <summary>The rules language of today.</summary>
    public const int CurrentSyntax = 0;

    /// <summary>That of tokens of the old system: every name is a prefix.</summary>
    public const int OldSyntax = 1;

    public static readonly AccessRules None = new();

    /// <summary>The level of <c>acl</c>; likewise the two others that have no names.</summary>
    public AccessLevel Acl { get; init; }

    public AccessLevel Keyring { get; init; }

    public AccessLevel Operator { get; init; }

    /// <summary>The text has <c>mesh = "deny"</c>.</summary>
    public bool DeniesMesh { get; init; }

    /// <summary>In the order of the text, with repetitions.</summary>
    public IReadOnlyList<AccessRule> Named { get; init; } = [];

    /// <inheritdoc cref="TryParse(string, int, out AccessRules, out string)"/>
    public static bool TryParse(string text, out AccessRules rules, out string error) =>
        TryParse(text, CurrentSyntax, out rules, out error);

    /// <summary>Reads HCL or JSON.</summary>
    /// <param name="syntax"><see cref="CurrentSyntax"/> or <see cref="OldSyntax"/>.</param>
    /// <param name="error">What is wrong, in the words that every caller gets; empty on success.</param>
    public static bool TryParse(string text, int syntax, out AccessRules rules, out string error)
    {
        rules = None;
        error = "";
        try
        {
            rules = new RulesDecoder(syntax == OldSyntax).Decode(RulesText.Read(text));
            return true;
        }
        catch (RulesException e)
        {
            error = e.Message;
            return false;
        }
    }
}

/// <summary>What a policy grants on one name, or on all that begin with it.</summary>
/// <param name="Intentions">Given for services alone; <see cref="AccessLevel.None"/> when it follows from the level.</param>
/// <param name="ImpliesIntentions">The level is written such that intentions may be read when nothing is said about them.</param>
internal readonly record struct AccessRule(
    AccessResource Resource,
    bool IsPrefix,
    string Name,
    AccessLevel Level,
    AccessLevel Intentions = AccessLevel.None,
    bool ImpliesIntentions = false);
