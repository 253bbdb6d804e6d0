using Consul.Fast.Daemon.Acl.Rules;

namespace Consul.Fast.Daemon.Acl;

/// <summary>The rules of one policy. Immutable, so any number of authorizers can share it.</summary>
internal sealed record AccessRules
{
    /// <summary>The current rule syntax.</summary>
    public const int CurrentSyntax = 0;

    /// <summary>The legacy token syntax, in which every name is a prefix.</summary>
    public const int OldSyntax = 1;

    public static readonly AccessRules None = new();

    /// <summary>The level of the <c>acl</c> rule.</summary>
    public AccessLevel Acl { get; init; }

    public AccessLevel Keyring { get; init; }

    public AccessLevel Operator { get; init; }

    public AccessLevel Mesh { get; init; }

    public AccessLevel Peering { get; init; }

    /// <summary>The named rules in source order, including duplicates.</summary>
    public IReadOnlyList<AccessRule> Named { get; init; } = [];

    /// <inheritdoc cref="TryParse(string, int, out AccessRules, out string)"/>
    public static bool TryParse(string text, out AccessRules rules, out string error) =>
        TryParse(text, CurrentSyntax, out rules, out error);

    /// <summary>Parses rules in HCL or JSON.</summary>
    /// <param name="syntax"><see cref="CurrentSyntax"/> or <see cref="OldSyntax"/>.</param>
    /// <param name="error">The error message to return to the client; empty on success.</param>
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

/// <summary>A rule for one exact name or name prefix.</summary>
/// <param name="Intentions">
/// The intentions level, for service rules only. <see cref="AccessLevel.None"/> if it is derived from the rule's level.
/// </param>
/// <param name="ImpliesIntentions">
/// Whether the level, as written, implies read access to intentions when no intentions level is set.
/// </param>
internal readonly record struct AccessRule(
    AccessResource Resource,
    bool IsPrefix,
    string Name,
    AccessLevel Level,
    AccessLevel Intentions = AccessLevel.None,
    bool ImpliesIntentions = false);
