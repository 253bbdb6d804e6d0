using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>
/// Decodes parsed items into rules. Unknown and duplicate keys are only reported, because stored policies must stay readable.
/// </summary>
/// <param name="old">
/// Whether to use the legacy syntax, which has no <c>acl</c> or <c>_prefix</c> rules and treats all names as prefixes.
/// </param>
/// <param name="review">Receives non-fatal problems; null to ignore them.</param>
internal sealed class RulesDecoder(bool old, RulesReview? review = null)
{
    private const int MaxQuotedLength = 64;

    private static readonly string[] s_settings = ["acl", "keyring", "mesh", "operator", "peering"];
    private static readonly string[] s_fields = ["policy"];
    private static readonly string[] s_serviceFields = ["policy", "intentions"];

    /// <summary>
    /// An ignored rule that denies these leaves nothing open. No operation needs the identities of newer Consul versions, and the old
    /// syntax, which lacks <c>acl</c>, always denies it.
    /// </summary>
    private static readonly string[] s_unusedResources = ["acl", "identity", "identity_prefix"];

    /// <exception cref="RulesException">A level or the shape of a value is wrong.</exception>
    public AccessRules Decode(IReadOnlyList<RuleItem> items)
    {
        if (!old && Find(items, "revision").FirstOrDefault() is { Value: { } revision })
            throw RulesException.At(revision.Position, "root.revision: unknown kind to decode into: uint64");
        RuleKind[] kinds = [.. RuleKind.All.Where(kind => !old || !kind.IsPrefix)];
        ReportUnknownKeys(items, [.. s_settings.Where(word => !old || word != "acl"), .. kinds.Select(static kind => kind.Word)], "");
        string acl = old ? "" : Setting(items, "acl");
        List<WrittenRule>[] written = [.. kinds.Select(kind => GetRules(items, kind))];
        (string keyring, string operators) = (Setting(items, "keyring"), Setting(items, "operator"));

        CheckSetting("acl", acl);
        for (int i = 0; i < kinds.Length; i++) Check(kinds[i], written[i]);
        CheckSetting("keyring", keyring);
        CheckSetting("operator", operators);
        return new AccessRules
        {
            Acl = SettingLevel(acl),
            Keyring = SettingLevel(keyring),
            Operator = SettingLevel(operators),
            Mesh = DecodeNewerSetting(items, "mesh"),
            Peering = DecodeNewerSetting(items, "peering"),
            Named = [.. kinds.SelectMany((kind, i) => written[i].Select(rule => Convert(kind, rule)))],
        };
    }

    private AccessRule Convert(RuleKind kind, WrittenRule rule) => new(
        kind.Resource, kind.IsPrefix || old, rule.Name, AccessLevels.Parse(rule.Policy), AccessLevels.Parse(rule.Intentions),
        rule.Policy is "read" or "write");

    /// <summary>As in Consul, a setting with capital letters is valid but grants nothing.</summary>
    private static AccessLevel SettingLevel(string text) =>
        text.Any(char.IsAsciiLetterUpper) && !IsDeny(text) ? AccessLevel.None : AccessLevels.Parse(text);

    private static bool IsDeny(string level) => level.Equals("deny", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Decodes <c>mesh</c> or <c>peering</c>. Consul 1.10 ignores both, so stored policies hold any value, and an invalid one is only
    /// reported. In the legacy syntax, only "deny" takes effect.
    /// </summary>
    private AccessLevel DecodeNewerSetting(IReadOnlyList<RuleItem> items, string word)
    {
        AccessLevel level = AccessLevel.None;
        foreach (RuleItem item in FindSingle(items, word, ""))
        {
            string? text = item is { Keys.Count: 1, Value: RuleText value } ? value.Text : null;
            if (text == "" || level == AccessLevel.Deny) continue;
            if (old && !IsDeny(text ?? "")) review?.Warn(item.Position, $"\"{word}\" is ignored in legacy rules unless it is \"deny\"");
            else if (text is null || !IsValid(text, hasList: false)) review?.ReportInvalid(item.Position, word, Quote(text ?? ""));
            else if ((level = SettingLevel(text)) == AccessLevel.None) WarnAboutCase(item.Position, word, text);
        }

        return level;
    }

    private void WarnAboutCase(string position, string word, string level) =>
        review?.Warn(position, $"{word} = {Quote(level)} is ignored; write the level in lower case");

    private static void CheckSetting(string word, string level)
    {
        if (level.Length > 0 && !IsValid(level, hasList: false))
            throw new RulesException($"Invalid {word} policy: {GoText.Quote(level)}");
    }

    private static void Check(RuleKind kind, List<WrittenRule> rules)
    {
        foreach (WrittenRule rule in rules)
        {
            if (!IsValid(rule.Policy, kind.HasList)) throw new RulesException($"Invalid {kind.Word} policy: {kind.Describe(rule)}");
            if (rule.Intentions.Length > 0 && !IsValid(rule.Intentions, hasList: false))
                throw new RulesException($"Invalid {kind.Word} intentions policy: {kind.Describe(rule)}");
        }
    }

    private static bool IsValid(string level, bool hasList) =>
        AccessLevels.Parse(level) is var parsed && parsed != AccessLevel.None && (hasList || parsed != AccessLevel.List);

    private static IEnumerable<RuleItem> Find(IReadOnlyList<RuleItem> items, string word) =>
        items.Where(item => item.Keys[0].Equals(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>Finds a key that should occur once, and reports its repetitions.</summary>
    /// <param name="block">Names the enclosing block in messages; empty at the top level.</param>
    private IEnumerable<RuleItem> FindSingle(IReadOnlyList<RuleItem> items, string word, string block)
    {
        bool isRepeated = false;
        foreach (RuleItem item in Find(items, word))
        {
            if (isRepeated) review?.ReportDuplicate(item.Position, $"duplicate key {Quote(item.Keys[0])}{block}");
            isRepeated = true;
            yield return item;
        }
    }

    /// <summary>Returns the level of a key. Among duplicates "deny" takes precedence, otherwise the last value.</summary>
    private string ReadLevel(IReadOnlyList<RuleItem> items, string word, string path, string block)
    {
        string level = "";
        foreach (RuleItem item in FindSingle(items, word, block))
        {
            string text = GetText(item, path);
            if (!IsDeny(level)) level = text;
        }

        return level;
    }

    private string Setting(IReadOnlyList<RuleItem> items, string word)
    {
        string level = ReadLevel(items, word, $"root.{word}", "");
        if (level.Length > 0 && SettingLevel(level) == AccessLevel.None) WarnAboutCase(Find(items, word).Last().Position, word, level);
        return level;
    }

    private void ReportUnknownKeys(IReadOnlyList<RuleItem> items, string[] known, string block)
    {
        if (review is null) return;
        foreach (RuleItem item in items)
        {
            string key = item.Keys[0];
            if (known.Contains(key, StringComparer.OrdinalIgnoreCase)) continue;
            string hint = key.Length <= MaxQuotedLength && SpellingSuggestion.To(key, known) is { } near
                ? $"; did you mean \"{near}\"?"
                : "";
            bool isUnused = block.Length == 0 && s_unusedResources.Contains(key, StringComparer.OrdinalIgnoreCase);
            review.ReportIgnored(item.Position, $"unknown key {Quote(key)}{block} is ignored{hint}", !isUnused && ContainsDeny(item.Value));
        }
    }

    private static bool ContainsDeny(RuleValue value) => value switch
    {
        RuleText text => IsDeny(text.Text),
        RuleBlock block => block.Items.Any(static item => ContainsDeny(item.Value)),
        RuleList list => list.Values.Any(ContainsDeny),
        _ => false,
    };

    private static string Quote(string text) => GoText.Quote(text.Length > MaxQuotedLength ? text[..MaxQuotedLength] + "..." : text);

    private List<WrittenRule> GetRules(IReadOnlyList<RuleItem> items, RuleKind kind)
    {
        var rules = new List<WrittenRule>();
        foreach (RuleItem item in Find(items, kind.Word))
        {
            if (item.Keys.Count > 1) AddRules(rules, item.Keys[1], item.Value, kind);
            else AddNamed(rules, item.Value, kind);
        }

        return rules;
    }

    /// <summary>Decodes an unlabeled block. In JSON, the names are nested inside it, in one or more objects.</summary>
    private void AddNamed(List<WrittenRule> rules, RuleValue value, RuleKind kind)
    {
        switch (value)
        {
            case RuleBlock block:
                foreach (RuleItem item in block.Items)
                {
                    if (item.Value is not RuleText || !IsField(item.Keys[0])) AddRules(rules, item.Keys[0], item.Value, kind);
                    else ReportUnnamed(item, kind);
                }

                break;
            case RuleList list:
                foreach (RuleValue part in list.Values) AddNamed(rules, part, kind);
                break;
            default: throw RulesException.At(value.Position, "unknown slice type: *ast.LiteralType");
        }
    }

    private void ReportUnnamed(RuleItem field, RuleKind kind) => review?.ReportIgnored(
        field.Position, $"{Quote(field.Keys[0])} is ignored, because its {kind.Word} rule has no name", ContainsDeny(field.Value));

    private static bool IsField(string word) =>
        word.Equals("policy", StringComparison.OrdinalIgnoreCase) || word.Equals("intentions", StringComparison.OrdinalIgnoreCase);

    private void AddRules(List<WrittenRule> rules, string name, RuleValue value, RuleKind kind)
    {
        if (value is RuleList list)
        {
            foreach (RuleValue part in list.Values) AddRules(rules, name, part, kind);
            return;
        }

        IReadOnlyList<RuleItem> fields = value is RuleBlock block ? block.Items : [];
        string path = $"root.{kind.Word}[{rules.Count}].";
        string inBlock = review is null ? "" : $" in {kind.Word} {Quote(name)}";
        bool isService = kind.Resource == AccessResource.Service;
        ReportUnknownKeys(fields, isService ? s_serviceFields : s_fields, inBlock);
        string policy = ReadLevel(fields, "policy", path + "Policy", inBlock);
        string intentions = isService ? ReadLevel(fields, "intentions", path + "Intentions", inBlock) : "";
        rules.Add(new WrittenRule(name, policy, intentions));
    }

    private static string GetText(RuleItem item, string path)
    {
        if (item is { Keys.Count: 1, Value: RuleText text }) return text.Text;
        (string position, string type) = item.Value switch
        {
            RuleBlock block when item.Keys.Count == 1 =>
                (block.Items is [var first, ..] ? first.Position : RuleValue.NoPosition, "ObjectList"),
            RuleBlock => (item.Position, "ObjectList"),
            RuleList => (item.Value.Position, "ListType"),
            _ => (item.Value.Position, "LiteralType"),
        };
        throw RulesException.At(position, $"{path}: unknown type for string *ast.{type}");
    }
}
