/* libnghttp2, which is loaded only by an agent that serves HTTPS or gRPC. */
#ifndef HTTPD_HTTP2_LIBRARY_H
#define HTTPD_HTTP2_LIBRARY_H

#include <nghttp2/nghttp2.h>

#include "common/base/bytes.h"
#include "common/base/err.h"

/* clang-format off */
#define HTTP2_FUNCTIONS(X)                                                     \
	X(check_header_name)                                                   \
	X(check_header_value)                                                  \
	X(option_new)                                                          \
	X(option_del)                                                          \
	X(option_set_no_auto_window_update)                                    \
	X(option_set_no_closed_streams)                                        \
	X(option_set_no_http_messaging)                                        \
	X(session_callbacks_new)                                               \
	X(session_callbacks_del)                                               \
	X(session_callbacks_set_on_begin_headers_callback)                     \
	X(session_callbacks_set_on_header_callback)                            \
	X(session_callbacks_set_on_data_chunk_recv_callback)                   \
	X(session_callbacks_set_on_frame_recv_callback)                        \
	X(session_callbacks_set_on_frame_send_callback)                        \
	X(session_callbacks_set_on_frame_not_send_callback)                    \
	X(session_callbacks_set_on_stream_close_callback)                      \
	X(session_callbacks_set_send_data_callback)                            \
	X(session_server_new3)                                                 \
	X(session_del)                                                         \
	X(session_mem_recv)                                                    \
	X(session_mem_send)                                                    \
	X(session_want_read)                                                   \
	X(session_want_write)                                                  \
	X(session_get_last_proc_stream_id)                                     \
	X(session_get_stream_user_data)                                        \
	X(session_set_stream_user_data)                                        \
	X(session_set_local_window_size)                                       \
	X(session_consume_connection)                                          \
	X(session_consume_stream)                                              \
	X(session_resume_data)                                                 \
	X(session_terminate_session)                                           \
	X(submit_settings)                                                     \
	X(submit_headers)                                                      \
	X(submit_response)                                                     \
	X(submit_trailer)                                                      \
	X(submit_rst_stream)                                                   \
	X(submit_ping)                                                         \
	X(submit_shutdown_notice)                                              \
	X(submit_goaway)
/* clang-format on */

struct http2_library {
#define X(name) __typeof__(nghttp2_##name) *name;
	HTTP2_FUNCTIONS(X)
#undef X
};

/* Filled in by http2_library_load(). */
extern struct http2_library nghttp2;

/* An allocator whose large blocks take memory only where they are written. Each
 * session has a buffer of 16 KiB for a frame, of which we use little. */
extern nghttp2_mem http2_allocator;

/* Errors  as library_load() */
MUST_CHECK enum err http2_library_load(struct buf *why);

#endif
