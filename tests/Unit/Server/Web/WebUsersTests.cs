using ActorBroker.Server.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Tests.Unit.Server.Web;

public sealed class WebUsersTests
{
    [Fact]
    public async Task A_user_with_many_addresses_does_not_keep_out_others()
    {
        await using var services = new ServiceCollection().AddScoped<WebUsers.Identity>().BuildServiceProvider();
        await using var users = new WebUsers(services.GetRequiredService<IServiceScopeFactory>(), TimeProvider.System);
        for (var i = 0; i < 2000; i++) Assert.Equal("alice", await ServeAsync(users, new("alice", "secret", $"10.0.{i / 256}.{i % 256}")));
        Assert.Equal("bob", await ServeAsync(users, new("bob", "secret", "10.1.0.0")));
    }

    /// <returns>The user whose services the request has.</returns>
    private static async Task<string?> ServeAsync(WebUsers users, WebUser user)
    {
        var context = new DefaultHttpContext();
        var served = default(string);
        context.Features.Set(user);
        await users.ServeAsync(context, request =>
        {
            served = request.RequestServices.GetRequiredService<WebUsers.Identity>().User?.Name;
            return Task.CompletedTask;
        });
        return served;
    }
}
