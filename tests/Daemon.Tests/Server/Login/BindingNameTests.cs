using Consul.Fast.Daemon.Login;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Login;

public sealed class BindingNameTests
{
    private static readonly SortedMap<string> s_variables = SortedMap<string>.Create(
        [new("item", "VaLuE"), new("more", "xyz"), new("value.name", "Web"), new("empty", "")]);

    [Theory]
    [InlineData("", "")]
    [InlineData("nothing", "nothing")]
    [InlineData("${item}", "value")]
    [InlineData("before ${item}after ${ more }", "before valueafter xyz")]
    [InlineData("${value.name}-x", "web-x")]
    [InlineData("${empty}", "")]
    [InlineData("}", "}")]
    [InlineData(" item }", " item }")]
    [InlineData("$item $$", "$item $$")]
    [InlineData("$${item}", "${item}")]
    public void Variables_are_replaced(string template, string name)
    {
        Assert.Equal(name, BindingName.Compute(template, s_variables, out string error));
        Assert.Equal("", error);
    }

    [Theory]
    [InlineData("${value.zz}", "1:3: unknown variable accessed: value.zz")]
    [InlineData("${value.", "parse error at 1:9: expected \"}\" but found end of string")]
    [InlineData("${", "parse error at 1:3: expected expression but found end of string")]
    [InlineData("}${", "parse error at 1:4: expected expression but found end of string")]
    [InlineData("${}", "parse error at 1:3: expected expression but found \"}\"")]
    [InlineData("a\n${ item", "parse error at 2:8: expected \"}\" but found end of string")]
    [InlineData("${item + 1}", "parse error at 1:8: expected \"}\" but found \"+\"")]
    public void Errors_include_the_position(string template, string error)
    {
        Assert.Null(BindingName.Compute(template, s_variables, out string problem));
        Assert.Equal(error, problem);
    }

    [Theory]
    [InlineData("service", "web-1", true)]
    [InlineData("service", "Web", false)]
    [InlineData("service", "web-", false)]
    [InlineData("node", "n_1", true)]
    [InlineData("role", "Web-", true)]
    [InlineData("role", "a b", false)]
    [InlineData("zz", "web", false)]
    public void Names_must_be_valid_for_their_bind_type(string type, string name, bool isValid) => Assert.Equal(isValid, BindingName.IsValid(type, name));

    [Fact]
    public void Expansion_is_bounded()
    {
        var variables = SortedMap<string>.Create([new("long", new string('x', 50_000))]);
        Assert.Null(BindingName.Compute(string.Concat(Enumerable.Repeat("${long}", 50_000)), variables, out string error));
        Assert.StartsWith("template expansion is too large", error, StringComparison.Ordinal);
    }
}
