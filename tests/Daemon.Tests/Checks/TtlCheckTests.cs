using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class TtlCheckTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly CheckHarness _harness;

    public TtlCheckTests() => _harness = new CheckHarness(_time, outputMaxSize: 10);

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Expired_ttl_is_critical()
    {
        TtlCheck check = Create("");
        check.Start();
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(new CheckResult("c", "critical", "TTL expired"), await _harness.NextAsync());
    }

    [Fact]
    public async Task Last_output_is_shown_when_it_expires()
    {
        TtlCheck check = Create("");
        check.Start();
        Assert.Equal("fine", check.SetStatus("passing", "fine"));
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(
            new CheckResult("c", "critical", "TTL expired (last output before timeout follows): fine"), await _harness.NextAsync(1));
    }

    [Fact]
    public async Task Update_resets_the_ttl()
    {
        TtlCheck check = Create("");
        check.Start();
        for (int i = 0; i < 3; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(20));
            await Task.Delay(60);
            check.SetStatus("warning", "");
        }

        Assert.All(_harness.Results, static result => Assert.Equal("warning", result.Status));
    }

    [Theory]
    [InlineData("0123456789ab", "0123456789 ... (captured 10 of 12 bytes)")]
    [InlineData("0123456é9", "0123456é9")]
    [InlineData("012345678é", "012345678 ... (captured 10 of 11 bytes)")]
    [InlineData("0123456😀", "0123456 ... (captured 10 of 11 bytes)")]
    public void Long_output_keeps_its_head_up_to_a_whole_character(string output, string retained) =>
        Assert.Equal(retained, Create("").SetStatus("passing", output));

    private TtlCheck Create(string output) =>
        new(_harness.Environment, new CheckType { CheckId = "c", TtlNs = 30 * GoDuration.Second }, output);
}
