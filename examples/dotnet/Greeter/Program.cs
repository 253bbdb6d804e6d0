// Combines the setting Greeting with the audience of the service web.
using Consul.Fast.Extensions;

WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(args);
builder.Configuration.AddConsulKv("config/greeter/");
builder.Services.AddConsulRegistration("greeter");
builder.Services.AddConsulServiceDiscovery();
builder.Services.AddHttpClient().ConfigureHttpClientDefaults(http => http.AddServiceDiscovery());

WebApplication app = builder.Build();
app.MapGet("/greeting", async (HttpClient http, IConfiguration settings) =>
    $"{settings["Greeting"] ?? "Hello"}, {await http.GetStringAsync("http://web/audience")}!");
app.Run();
