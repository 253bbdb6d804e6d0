using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>
/// RPC errors are strings. Only a named predicate, a static method that takes nothing but the error, may search one, so that each test of
/// an error is written once.
/// </summary>
public sealed partial class ErrorTextTests
{
    [Fact]
    public void Errors_are_matched_only_by_named_predicates() => Offences.None(
        from file in Repository.Sources
        where file.Project is "Daemon"
        from node in FindSearches(file)
        select file.At(node, "searches the text of an error: add a predicate beside the message"));

    [Theory]
    [InlineData("void M() => N(result.Error?.Contains(\"x\"));", 1)]
    [InlineData("int M(string error) => error.EndsWith(\"x\") ? 1 : 0;", 1)]
    [InlineData("static bool IsX(string error) => error.EndsWith(\"x\");", 0)]
    public void Search_is_found(string member, int expected) =>
        Assert.Equal(expected, FindSearches(SourceFile.Create("src/Daemon/X.cs", $"class C {{ {member} }}")).Count());

    private static IEnumerable<SyntaxNode> FindSearches(SourceFile file) =>
        from node in file.Tree.DescendantNodes()
        where node is InvocationExpressionSyntax or ConditionalAccessExpressionSyntax && Search().IsMatch(node.ToString())
        where node.FirstAncestorOrSelf<MethodDeclarationSyntax>() is not { } method || !IsPredicate(method)
        select node;

    private static bool IsPredicate(MethodDeclarationSyntax method) => method.ReturnType.ToString() == "bool"
        && method.Modifiers.Any(static modifier => modifier.Text == "static") && method.ParameterList.ToString() == "(string error)";

    [GeneratedRegex(@"^(\w+\.)*([eE]rror|fault)(\.Message)?[?!]?\.(Contains|StartsWith|EndsWith)\(")]
    private static partial Regex Search();
}
