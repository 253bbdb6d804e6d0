using System.Text.Json;
using System.Xml.Linq;

namespace Consul.Fast.Architecture.Tests;

/// <summary>The third-party notices name every package that the binary contains.</summary>
public sealed class NoticeTests
{
    private const string Notices = "THIRD-PARTY-NOTICES.md";

    [Fact]
    public void Every_package_that_a_source_project_references_is_named() => AssertNamed(
        from path in Repository.Files("*.csproj")
        where path.StartsWith("src/", StringComparison.Ordinal)
        from reference in XDocument.Parse(Repository.Read(path)).Descendants()
        where reference.Name.LocalName is "PackageReference" or "FrameworkReference"
        // Such a package is used only by the compiler.
        where reference.Attribute("PrivateAssets")?.Value != "all"
        select reference.Attribute("Include")!.Value);

    [Fact]
    public void Every_transitive_package_with_runtime_code_is_named() => AssertNamed(
        from target in JsonElement.Parse(Repository.Read("src/Daemon/obj/project.assets.json")).GetProperty("targets").EnumerateObject()
        from library in target.Value.EnumerateObject()
        where library.Value.GetProperty("type").ValueEquals("package") && library.Value.TryGetProperty("runtime", out _)
        select library.Name.Split('/')[0]);

    private static void AssertNamed(IEnumerable<string> packages)
    {
        string notices = Repository.Read(Notices);
        Assert.Contains("Microsoft.FASTER.Core", packages);
        Offences.None(
            from package in packages.Distinct()
            where !notices.Contains($"`{package}`", StringComparison.Ordinal)
            select $"{Notices} does not name {package}; add its copyright and license");
    }
}
