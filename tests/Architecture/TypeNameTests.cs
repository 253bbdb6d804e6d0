using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>Type names are unique across projects, so a search finds the right file and no file needs an alias.</summary>
public sealed class TypeNameTests
{
    /// <summary>Names that several projects may use: each project defines its own log messages.</summary>
    private static readonly HashSet<string> s_exceptions = ["Log"];

    [Fact]
    public void Type_names_are_unique_across_projects() => Offences.OnlyKnown(Twice(Repository.Sources), s_exceptions);

    [Fact]
    public void A_name_used_by_two_projects_is_found()
    {
        SourceFile net = SourceFile.Create("src/Net/X.cs", "namespace A; class X { class Inner; } class Y;");
        SourceFile gossip = SourceFile.Create("src/Gossip/X.cs", "namespace B; record struct X; class Z { class Inner; }");
        Assert.Equal("X", Assert.Single(Twice([net, gossip])).Key);
    }

    private static IEnumerable<(string Key, string What)> Twice(IEnumerable<SourceFile> files) =>
        from file in files
        where file.Project.Length > 0 && !file.Path.StartsWith("src/Storage/Generator/", StringComparison.Ordinal)
        from type in file.Tree.DescendantNodes(static node => node is not BaseTypeDeclarationSyntax).OfType<MemberDeclarationSyntax>()
        let name = type switch
        {
            BaseTypeDeclarationSyntax named => named.Identifier.Text,
            DelegateDeclarationSyntax named => named.Identifier.Text,
            _ => null,
        }
        where name is not null
        group (file.Project, Location: file.At(type, name)) by name into locations
        where locations.Select(static location => location.Project).Distinct().Count() > 1
        select (locations.Key, string.Join(", ", locations.Select(static location => location.Location)));
}
