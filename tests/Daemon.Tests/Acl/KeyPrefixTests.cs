using System.Text;
using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Tests the check that lets a KV listing skip the authorization of each key.</summary>
public sealed class KeyPrefixTests
{
    private static readonly string[] s_policies = ["deny", "read", "list", "write"];

    [Fact]
    public void Prefix_is_readable_exactly_if_every_key_under_it_is()
    {
        var random = new Random(7);
        string[] names = [.. Enumerate(3)];
        // A letter that no rule uses stands for the keys that no rule names.
        string[] keys = [.. names, .. names.Select(static name => name + "z")];
        for (int round = 0; round < 1000; round++)
        {
            IEnumerable<string> rules = Enumerable.Range(0, random.Next(5))
                .Select(_ => $"{(random.Next(3) == 0 ? "key" : "key_prefix")} \"{names[random.Next(names.Length)]}\"").Distinct()
                .Select(rule => $"{rule} {{ policy = \"{s_policies[random.Next(s_policies.Length)]}\" }}");
            string text = string.Join('\n', rules);
            Authorizer authorizer = Authorizer.Create(
                [TestAuthorizers.Parse(text)], round % 2 == 0 ? Authorizer.DenyAll : Authorizer.AllowAll);
            foreach (string prefix in names)
            {
                bool expected = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                    .All(key => authorizer.MayReadKey(Encoding.UTF8.GetBytes(key)));
                Assert.True(expected == authorizer.ReadsKeysBelow(Encoding.UTF8.GetBytes(prefix)), $"prefix \"{prefix}\" with {text}");
            }
        }
    }

    private static IEnumerable<string> Enumerate(int maxLength) =>
        maxLength == 0 ? [""] : Enumerate(maxLength - 1).SelectMany(static rest => new[] { "a" + rest, "b" + rest }).Prepend("");
}
