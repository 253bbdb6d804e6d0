using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>Identifiers use the terms of Consul, Raft and .NET, so that a search for the usual term finds the code.</summary>
public sealed partial class NamingTests
{
    /// <summary>Each entry has the forms of a nonstandard word, and the terms to use instead.</summary>
    private static readonly (string[] Forms, string Advice)[] s_words =
    [
        (["answer", "answers", "answered", "answering", "unanswered"], "response, reply, result or handler"),
        (["fault", "faults"], "error or ex"),
        (["refuse", "refuses", "refused", "refusal", "refusals"], "reject or deny"),
        (["ask", "asks", "asked", "asking"], "request or query"),
        (["tell", "tells", "telling", "told"], "notify, report or log"),
        (["rights"], "authorizer or permissions"),
        (["kept"], "cached, retained or persisted"),
        (["given"], "specified or received"),
        (["gone"], "aborted, closed or removed"),
        (["news"], "update or event"),
        (["patience"], "timeout"),
        (["look", "looks"], "check, poll or lookup"),
        (["room"], "capacity, space or buffer"),
        (["place", "places"], "position, index or slot"),
        (["duty", "duties"], "leader routine"),
        (["bed"], "fixture"),
        (["twin"], "reference model"),
    ];

    /// <summary>Matches the paths in which a word is the standard term.</summary>
    private static readonly Dictionary<string, Regex> s_standardIn = new()
    {
        // The answer section of a DNS message.
        ["answer"] = new("Dns"),
        // Injected faults.
        ["fault"] = new("^tests/(Chaos|Cluster|Simulation)/"),
    };

    /// <summary>Identifiers that may contain a nonstandard word.</summary>
    private static readonly HashSet<string> s_exceptions =
    [
        // Fields of the HTTP API, and the name of a command.
        "Answers", "GivenUp", "AnswerDiffCommand",
        // Terms of DNS and HTTP/2.
        "Refused", "RecursorRefused", "s_refused", "RefusedStream",
    ];

    [Fact]
    public void Identifiers_use_standard_terms() => Offences.OnlyKnown(Repository.Sources.SelectMany(FindNonstandard), s_exceptions);

    [Theory]
    [InlineData("src/Net/X.cs", "void M() { try { } catch (Exception fault) { } }", 1)]
    [InlineData("src/Net/X.cs", "int _keptBytes; bool TryAnswer(int rights) => true;", 3)]
    [InlineData("src/Net/X.cs", "int _default, _task; void ReadInPlace() { } void LookUp() => Other.Answer(\"fault\");", 0)]
    [InlineData("tests/Net.Tests/X.cs", "void Refused_connection_is_retried() { } void Entry_is_kept() { }", 1)]
    [InlineData("src/Daemon/Dns/X.cs", "int Answers { get; } int Faults { get; }", 1)]
    public void Nonstandard_words_are_found(string path, string members, int expected) =>
        Assert.Equal(expected, FindNonstandard(SourceFile.Create(path, $"class C {{ {members} }}")).Count());

    private static IEnumerable<(string Key, string What)> FindNonstandard(SourceFile file) =>
        from token in file.Tree.DescendantTokens()
        where IsDeclaredName(token)
        from word in Word().Matches(StandardPhrase().Replace(token.Text, ""))
        from entry in s_words
        where entry.Forms.Contains(word.Value, StringComparer.OrdinalIgnoreCase)
        where s_standardIn.GetValueOrDefault(entry.Forms[0])?.IsMatch(file.Path) != true
        select (token.Text, file.At(token.Parent!, $"{token.Text}: instead of \"{word.Value}\", use {entry.Advice}"));

    /// <summary>Skips references, which may name a library's members.</summary>
    private static bool IsDeclaredName(SyntaxToken token) => token.IsKind(SyntaxKind.IdentifierToken) && token.Parent is not SimpleNameSyntax;

    [GeneratedRegex("[A-Z]?[a-z]+")]
    private static partial Regex Word();

    [GeneratedRegex("in_?place|look(up|ahead|for)|connection_?refused|refused_(connection|dial)|syncfault", RegexOptions.IgnoreCase)]
    private static partial Regex StandardPhrase();
}
