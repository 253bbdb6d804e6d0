using System.Buffers;
using Consul.Fast.Daemon.Acl.Rules;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// The problems in ACL rules that a write rejects or warns about. Rules that are already stored remain in effect despite such problems.
/// </summary>
internal sealed class RulesReview
{
    /// <summary>The HTTP response header that carries the warnings of a write, one value each.</summary>
    public const string Header = "X-Consul-ACL-Rules-Warning";

    private const int MaxWarnings = 10;

    private static readonly SearchValues<string> s_commentMarkers = SearchValues.Create(["#", "//"], StringComparison.Ordinal);

    private readonly List<string> _warnings = [];
    private int _omitted;

    /// <summary>The error to reject the write with, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>Warnings about the parts of the rules that have no effect. The number and length of the warnings are bounded.</summary>
    public IReadOnlyList<string> Warnings => _omitted == 0 ? _warnings : [.. _warnings, $"{_omitted} more warnings are not shown"];

    private bool IsStored { get; init; }

    /// <param name="syntax"><see cref="AccessRules.CurrentSyntax"/> or <see cref="AccessRules.OldSyntax"/>.</param>
    /// <param name="isStored">True if the rules are already stored, in which case fewer problems are errors.</param>
    public static RulesReview Run(string text, int syntax, bool isStored)
    {
        var review = new RulesReview { IsStored = isStored };
        try
        {
            var decoder = new RulesDecoder(syntax == AccessRules.OldSyntax, review);
            decoder.Decode(RulesText.Read(text, out bool hasTrailingText));
            if (hasTrailingText) review.Warn(RuleValue.NoPosition, "the text after the JSON object is ignored");
            if (CheckLineEndings(text) is { } hidden) review.Warn(RuleValue.NoPosition, hidden);
        }
        catch (RulesException ex)
        {
            review.Error = ex.Message;
        }

        return review;
    }

    /// <summary>Returns the problem if a comment hides the text after a CR, as it does in Consul; otherwise null.</summary>
    public static string? CheckLineEndings(string text) => text.Contains('\r') && text.Split('\n').Any(HasTextAfterCrInComment)
        ? "a CR does not end a comment, so the rules after it are ignored; use LF line endings" : null;

    /// <param name="location">Line and column, or <see cref="RuleValue.NoPosition"/>.</param>
    public void Warn(string location, string message)
    {
        if (_warnings.Count < MaxWarnings) _warnings.Add(Locate(location, message));
        else _omitted++;
    }

    /// <inheritdoc cref="Warn"/>
    public void ReportDuplicate(string location, string message)
    {
        if (IsStored) Warn(location, message + "; \"deny\" takes precedence, otherwise the last value");
        else Error ??= RulesException.Create(Locate(location, message + "; remove all but one")).Message;
    }

    /// <summary>Reports a part of the rules that has no effect. New rules are rejected if that part denies.</summary>
    /// <param name="location">Line and column, or <see cref="RuleValue.NoPosition"/>.</param>
    public void ReportIgnored(string location, string message, bool denies)
    {
        if (IsStored || !denies) Warn(location, message);
        else Error ??= RulesException.Create(Locate(location, "a \"deny\" would have no effect: " + message)).Message;
    }

    /// <summary>Reports an invalid level of a setting that earlier versions ignored.</summary>
    public void ReportInvalid(string location, string setting, string quotedLevel)
    {
        if (IsStored) Warn(location, $"\"{setting}\" is ignored, because it is not \"read\", \"write\" or \"deny\"");
        else Error ??= $"Invalid {setting} policy: {quotedLevel}";
    }

    private static bool HasTextAfterCrInComment(string line)
    {
        int comment = line.AsSpan().IndexOfAny(s_commentMarkers);
        return comment >= 0 && line.AsSpan(comment).TrimEnd().Contains('\r');
    }

    private static string Locate(string location, string message) =>
        location == RuleValue.NoPosition ? message : $"At {location}: {message}";
}
