/**
 * Node's HTTP and HTTPS modules. A normal `import` reads all of their exports, and so loads the clients behind
 * `http.WebSocket`. That takes a twelfth of the broker's start-up time.
 */
export const http = process.getBuiltinModule('node:http')
export const https = process.getBuiltinModule('node:https')
